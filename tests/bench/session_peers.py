"""A peer of session.py, which runs each line of its input as a Python cell.

    session_peers.py Polars|pandas
    session_peers.py DuckDB LIBRARY

In each peer, `show` prints an answer as lines of tab-separated values.
"""
import ctypes
import sys


def polars_names():
    import polars

    def show(answer):
        if not isinstance(answer, polars.DataFrame):
            answer = polars.DataFrame([answer])
        print(answer.write_csv(separator="\t", include_header=False), end="")

    return {"pl": polars, "col": polars.col, "show": show,
            "version": polars.__version__}


def pandas_names():
    import pandas

    def show(answer):
        if pandas.api.types.is_scalar(answer):
            answer = pandas.Series([answer])
        answer.to_csv(sys.stdout, sep="\t", header=False,
                      index=any(answer.index.names))

    return {"pd": pandas, "show": show, "version": pandas.__version__}


def duckdb_names(path):
    """m31-duck exits after its arguments, so a session uses its library."""
    library = ctypes.CDLL(path)
    library.duckdb_result_error.restype = ctypes.c_char_p
    library.duckdb_library_version.restype = ctypes.c_char_p
    database, connection = ctypes.c_void_p(), ctypes.c_void_p()
    if (library.duckdb_open(None, ctypes.byref(database))
            or library.duckdb_connect(database, ctypes.byref(connection))):
        sys.exit("DuckDB cannot start")

    def sql(statement):
        result = (ctypes.c_uint64 * 6)()  # This is a duckdb_result.
        if library.duckdb_query(connection, statement.encode(), result):
            sys.exit(library.duckdb_result_error(result).decode())
        library.duckdb_destroy_result(result)

    def keep(name, query):
        sql(f"create or replace table {name} as {query}")
        return name

    def show(table):
        sql(f"copy {table} to '/dev/stdout' (header false, delimiter '\t')")

    sql("set autoinstall_known_extensions = false")
    return {"keep": keep, "show": show,
            "version": library.duckdb_library_version().decode().lstrip("v")}


def main():
    names = {"Polars": polars_names, "pandas": pandas_names,
             "DuckDB": duckdb_names}[sys.argv[1]](*sys.argv[2:])
    for cell in sys.stdin:
        exec(cell, names)
        sys.stdout.flush()


if __name__ == "__main__":
    main()
