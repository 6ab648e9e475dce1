"""How the Python peers of steering.py time their calls, and the bare echo.

    timed_calls.py serve|call SOCKET_PATH|IP

A caller reads one question from each line of its input. It repeats the call
for BATCH_S seconds, and prints the answer and the median time in microseconds.
"""
import socket
import statistics
import sys
import time

BATCH_S = 0.2
CALLS_MIN = 3
# Every IP address belongs to a new namespace, so this port is free.
ECHO_PORT = 3132


def answer_questions(call):
    for line in sys.stdin:
        question = int(line)
        answers = {call(question)}
        times: list[float] = []
        until = time.perf_counter() + BATCH_S
        while len(times) < CALLS_MIN or time.perf_counter() < until:
            began = time.perf_counter()
            answer = call(question)
            times.append(time.perf_counter() - began)
            answers.add(answer)
        print(*answers, statistics.median(times) * 1e6, flush=True)


def serve(listener, address):
    listener.bind(address)
    listener.listen()
    print(flush=True)
    with listener.accept()[0] as connection:
        while message := connection.recv(8):
            connection.sendall(message)


def call_echo(connection, address):
    def call(question):
        connection.sendall(question.to_bytes(8, "little"))
        return int.from_bytes(connection.recv(8, socket.MSG_WAITALL), "little")

    connection.connect(address)
    answer_questions(call)


def main():
    role, where = sys.argv[1:]
    is_path = where.startswith("/")
    with socket.socket(socket.AF_UNIX if is_path else socket.AF_INET) as end:
        run = serve if role == "serve" else call_echo
        run(end, where if is_path else (where, ECHO_PORT))


if __name__ == "__main__":
    main()
