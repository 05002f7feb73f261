"""Prints what asyncpg and ADBC read from the server at a URL."""
import asyncio, sys
from datetime import date
from decimal import Decimal

import adbc_driver_postgresql.dbapi as adbc
import asyncpg
import pyarrow as pa


async def main():
    connection = await asyncpg.connect(sys.argv[1])
    print(await connection.fetch("SELECT array_agg(id ORDER BY id) FROM goods WHERE id = ANY($1)", [1, 2]))
    print(await connection.fetch("SELECT * FROM goods WHERE sold > $1 AND price > $2 ORDER BY id LIMIT $3",
                                 date(2026, 1, 1), Decimal(1), 2))
    await connection.execute("CREATE TABLE scratch (id int, data bytea)")
    try:
        print(await connection.execute("INSERT INTO scratch VALUES ($1, $2)", 1, b"\xff"))
        print(await connection.copy_records_to_table("scratch", records=[(2, b"\0"), (3, None)]))

        # The driver must notice that the statement in its cache has other columns.
        for column in "a", "b":
            print(await connection.fetch("SELECT * FROM scratch ORDER BY id"))
            await connection.execute(f"ALTER TABLE scratch ADD {column} text")
    finally:
        await connection.execute("DROP TABLE scratch")


asyncio.run(main())
with adbc.connect(sys.argv[1]) as connection, connection.cursor() as cursor:
    cursor.execute("SELECT * FROM goods ORDER BY id")
    print(cursor.fetch_arrow_table().to_pylist())

# The driver sends this batch of 10 MB as one message.
batch = pa.record_batch({"id": range(100_000), "note": [f"{number:0100}" for number in range(100_000)]})
with adbc.connect(sys.argv[1], autocommit=True) as connection, connection.cursor() as cursor:
    try:
        print(cursor.adbc_ingest("ingested", batch), cursor.adbc_ingest("ingested", batch[:2], mode="append"))
        cursor.execute("SELECT count(*), count(DISTINCT note), max(note) FROM ingested WHERE note::bigint = id")
        print(cursor.fetchall())
    finally:
        cursor.execute("DROP TABLE IF EXISTS ingested")
