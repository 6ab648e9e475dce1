"""The command of an `exec:` address: _launcher.py SOCKET NAME WORD...

It passes its words and its standard streams to the relay (_relay.py), and
exits with the status that the relay reports.
"""
import os
import socket
import sys

if __name__ == "__main__":
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as relay:
        # The whole path may be too long for the address of a socket.
        os.chdir(os.path.dirname(sys.argv[1]))
        relay.connect(os.path.basename(sys.argv[1]))
        socket.send_fds(relay, [os.fsencode("\0".join(sys.argv[2:]))],
                        [0, 1, 2])
        sys.exit(ord(relay.recv(1) or b"\1"))
