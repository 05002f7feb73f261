"""Reads and writes a table for DeltaLakeTests. Arguments: a function, the table's URL, the silos' settings, the function's JSON."""
import json
import os
import sys
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal

import polars as pl
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
from deltalake import DeltaTable, QueryBuilder, write_deltalake
from deltalake.exceptions import DeltaError

URL = sys.argv[2]
STORE = {key.split(":")[-1]: value for key, value in json.loads(sys.argv[3]).items()}
OPTIONS = {
    "aws_endpoint_url": STORE["Endpoint"],
    "aws_access_key_id": STORE["AccessKey"],
    "aws_secret_access_key": STORE["SecretKey"],
    "aws_region": "us-east-1",
    "aws_allow_http": "true",
} if URL.startswith("s3:") else None
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
PARSERS = {
    "Id": int,
    "Small": int,
    "Ratio": lambda text: pa.scalar(float(text), pa.float32()).as_py(),
    "Real": float,
    "Money": Decimal,
    "Day": date.fromisoformat,
    "Local": lambda text: datetime.fromisoformat(text).replace(tzinfo=None),
    "Moment": datetime.fromisoformat,
}


def table(version=None):
    return DeltaTable(URL, version=version, storage_options=OPTIONS)


def assert_rows(found, expected, what):
    def comparable(rows):
        return [{key: value if value == value else "NaN" for key, value in row.items()} for row in sorted(rows, key=lambda row: row["Id"])]

    assert comparable(found) == comparable(expected), f"{what}: {found} instead of {expected}"


def check(versions):
    """Each version has the given rows, and a filter for any of their values finds them."""
    for version, texts in versions.items():
        rows = [{key: PARSERS[key](text) if text and key in PARSERS else text for key, text in row.items()} for row in texts]
        arrow = table(int(version)).to_pyarrow_dataset()
        polars = pl.scan_delta(URL, version=int(version), storage_options=OPTIONS)
        assert_rows(arrow.to_table().to_pylist(), rows, f"deltalake, version {version}")
        assert_rows(polars.collect().to_dicts(), rows, f"Polars, version {version}")
        for key, value in {(key, value) for row in rows for key, value in row.items() if value == value}:
            expected = [row for row in rows if row[key] == value]
            what = f"version {version}, {key} = {value}"
            condition = pc.field(key).is_null() if value is None else pc.field(key) == pa.scalar(value, arrow.schema.field(key).type)
            assert_rows(arrow.to_table(filter=condition).to_pylist(), expected, f"deltalake, {what}")

            # Polars 1.44 also returns the null partition for "== False", whoever wrote the table.
            condition = pl.col(key).eq_missing(value) if value is None or value is False else pl.col(key) == value
            assert_rows(polars.filter(condition).collect().to_dicts(), expected, f"Polars, {what}")


def ids(_):
    rows = table().to_pyarrow_table().to_pylist()
    assert_rows(pl.read_delta(URL, storage_options=OPTIONS).to_dicts(), rows, "Polars")
    return sorted(row["Id"] for row in rows)


def sums_in_polars(version):
    sums = pl.scan_delta(URL, version=version).select(pl.len(), pl.col("Id").sum(), (pl.col("Id") * pl.col("N")).sum().alias("product"))
    return ",".join(map(str, sums.collect().row(0)))


def sums(versions):
    """Both readers apply deletion vectors. deltalake 1.5 sometimes deletes the wrong rows of a file with more than 8,192."""
    found = [sums_in_polars(int(version)) for version in versions]
    for version, expected in zip(versions, found):
        query = QueryBuilder().register("t", table(int(version))).execute('SELECT count(*), sum("Id"), sum("Id" * "N") FROM t')
        assert ",".join(map(str, pa.table(query.read_all()).to_pylist()[0].values())) == expected, f"deltalake, version {version}"
    return found


def refusals(_):
    """Returns the errors of the writes with which deltalake 1.5 would damage a table with deletion vectors."""
    writes = [
        lambda: table().vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False, full=True),
        lambda: table().optimize.compact(),
        lambda: table().delete('"Id" = 5'),
    ]
    errors = []
    for write in writes:
        try:
            write()
            errors.append("")
        except DeltaError as error:
            errors.append(str(error))
    return errors


def append(numbers):
    for number in numbers:
        write_deltalake(URL, pa.table({"Id": [int(number)], "Shop": ["south"], "Note": ["x"]}), mode="append", storage_options=OPTIONS)


def create_write_serializable(_):
    """deltalake 1.5 ignores the level if it begins with a capital letter."""
    write_deltalake(URL, pa.table({"Id": [1, 2], "Shop": ["a", "b"]}), configuration={"delta.isolationLevel": "writeSerializable"})


def create_with_checkpoint(settings):
    """Version 0 has an address, and version 2 a checkpoint. Each commit is an hour younger than the one before."""
    for number, shop in enumerate(["zoe@example.org", "a", "b"], 1):
        write_deltalake(URL, pa.table({"Id": [number], "Shop": [shop]}), mode="append", configuration=settings)
        time = datetime.now().timestamp() - 3600 * (4 - number)
        os.utime(f"{URL}/_delta_log/{number - 1:020}.json", (time, time))
    table().create_checkpoint()


def version_minutes_ago(minutes):
    found = table()
    found.load_as_version(datetime.now(timezone.utc) - timedelta(minutes=int(minutes)))
    return found.version()


def delete_from_first_version(condition):
    """To this delete, all later commits are concurrent."""
    table(0).delete(condition)


def history(_):
    """Makes a table with a delete, a checkpoint, a new column and a compaction. Returns the rows of each version as text."""
    def write(first, **more):
        rows = pa.table({"Id": range(first, first + 6), "Shop": ["a/b c%20=é", "NULL", None] * 2, **more})
        write_deltalake(URL, rows, mode="append", partition_by=["Shop"], schema_mode="merge", storage_options=OPTIONS)

    write(0)
    write(6)
    table().delete('"Id" % 4 = 0')
    table().create_checkpoint()
    write(12, Note=list("abcdef"))
    table().optimize.compact()
    versions = [table(version).to_pyarrow_table().sort_by("Id").to_pylist() for version in range(table().version() + 1)]
    return [["|".join(str(value) for value in row.values() if value is not None) for row in rows] for rows in versions]


def split_checkpoint(_):
    """Leaves a log in a folder with nothing but a checkpoint in two parts, and one part of an unfinished checkpoint."""
    table().create_checkpoint()
    stem = f"{URL}/_delta_log/{table().version():020}.checkpoint"

    # pyarrow cannot read the tombstones that deltalake writes for a null partition.
    actions = pq.read_table(f"{stem}.parquet", columns=["protocol", "metaData", "add"])
    for file in os.scandir(f"{URL}/_delta_log"):
        os.remove(file)
    for part, parts, rows in [(1, 2, actions[:3]), (2, 2, actions[3:]), (1, 3, actions[:1])]:
        pq.write_table(rows, f"{stem}.{part:010}.{parts:010}.parquet", row_group_size=2)


print(json.dumps(globals()[sys.argv[1]](json.loads(sys.argv[4]))), flush=True)

# The threads of pyarrow and deltalake can abort the interpreter while it shuts down.
os._exit(0)
