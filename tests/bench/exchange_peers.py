"""The jobs of exchange.py in Dask or Spark, with two cores. It runs the job
that each line of its input names, and answers with a line.

    exchange_peers.py Dask|Spark
"""
import logging
import os
import sys


def dask_jobs():
    import dask.dataframe
    import distributed
    # Its default looks up the route to a public address.
    distributed.utils._get_ip = lambda *_, **__: "127.0.0.1"
    client = distributed.Client(distributed.LocalCluster(
        n_workers=2, threads_per_worker=1, host="127.0.0.1",
        dashboard_address=None, silence_logs=logging.CRITICAL))

    def read(name, **options):
        return dask.dataframe.read_csv(name, blocksize="28MB", **options)

    def summary():
        groups = read("trips.csv", usecols=["user", "km"]).groupby("user")
        return groups.km.agg(["count", "sum"], split_out=4).reset_index()

    def save(table):
        with client.as_current():
            table.to_csv("out.csv/part-*.csv", index=False)

    return save, {
        "summary": summary,
        "join": lambda: read("trips.csv").merge(read("users.csv"), on="user"),
        "sort": lambda: read("trips.csv").sort_values("user")}


def spark_jobs():
    with open("hosts", "w", encoding="ascii") as hosts:
        hosts.write(f"127.0.0.1 localhost {os.uname().nodename}\n")
    os.environ.update(SPARK_LOCAL_IP="127.0.0.1",
                      PYSPARK_PYTHON=sys.executable,
                      JAVA_HOME=os.path.join(sys.prefix, "lib/jvm"),
                      JAVA_TOOL_OPTIONS="-Djdk.net.hosts.file=hosts")
    from pyspark.sql import SparkSession, functions
    spark = SparkSession.builder.master("local[2]").config(map={
        "spark.ui.enabled": False, "spark.driver.memory": "2g",
        "spark.sql.shuffle.partitions": 4}).getOrCreate()
    trips = spark.read.csv(
        "trips.csv", "user string, id long, km double, city string",
        header=True)
    users = spark.read.csv(
        "users.csv", "user string, country string, age long", header=True)
    return lambda table: table.write.csv("out.csv", header=True), {
        "summary": lambda: trips.groupBy("user").agg(functions.count("*"),
                                                     functions.sum("km")),
        "join": lambda: trips.join(users, "user"),
        "sort": lambda: trips.sort("user")}


def main():
    save, jobs = dask_jobs() if sys.argv[1] == "Dask" else spark_jobs()
    for line in sys.stdin:
        save(jobs[line.strip()]())
        print("done", flush=True)


if __name__ == "__main__":
    main()
