"""Runs Spark SQL in local mode. Reads one statement per line as a JSON string, and prints its rows as one line of JSON."""
import decimal
import json
import os
import sys

from pyspark.sql import SparkSession

spark = (
    SparkSession.builder.master("local[*]")
    .config("spark.driver.host", "127.0.0.1")
    .config("spark.ui.enabled", "false")
    .config("spark.ui.showConsoleProgress", "false")
    .config("spark.log.level", "ERROR")
    # The default of 200 partitions is meant for a cluster, and would slow Spark down.
    .config("spark.sql.shuffle.partitions", os.cpu_count())
    .getOrCreate()
)


def follow(files):
    """Counts clicks by page with Structured Streaming, into the table "counts"."""
    clicks = spark.readStream.schema("page STRING, visitor BIGINT, seen TIMESTAMP").json(files)
    counts = clicks.groupBy("page").count().withColumnRenamed("count", "n")
    counts.writeStream.format("memory").queryName("counts").outputMode("complete").trigger(availableNow=True).start().awaitTermination()
    return []


for statement in map(json.loads, sys.stdin):
    rows = follow(statement.removeprefix("FOLLOW ")) if statement.startswith("FOLLOW ") else spark.sql(statement).collect()
    print(json.dumps(rows, default=lambda value: float(value) if isinstance(value, decimal.Decimal) else str(value)), flush=True)
spark.stop()
