"""Answers an empty line with the names of its work, and "name|connection" with one run's milliseconds and result."""
import functools, itertools, json, sys, time

import pandas, psycopg, sqlalchemy

COLUMNS = "(id bigint, city text, cents bigint, price double precision)"
INSERT = "INSERT INTO {} VALUES (%s, %s, %s, %s)"
numbers = itertools.count()


def rows(count):
    return [(id, f"city {id % 500}", id * 7919 % 100_000, id / 8) for id in range(count)]


@functools.cache
def connect(address):
    return psycopg.connect(address, autocommit=True)


def new_table(db, count=0):
    name = f"t{next(numbers)}"
    db.execute(f"CREATE TABLE {name} {COLUMNS}")
    if count:
        db.execute(f"INSERT INTO {name} SELECT n, 'city ' || n % 500, n::bigint * 7919 % 100000, n / 8.0::float8 "
                   f"FROM generate_series(0, {count - 1}) n")
    return name


@functools.cache
def million(db):
    return new_table(db, 1_000_000)


@functools.cache
def singly_inserted(db, count):
    name = new_table(db)
    for row in rows(count):
        db.execute(INSERT.format(name), row)
    return name


def timed(work, times=1):
    began = time.perf_counter()
    for number in range(times):
        result = work(number)
    return (time.perf_counter() - began) * 1000 / times, result


def total(db, name):
    return str(db.execute(f"SELECT count(*), sum(cents), max(city) FROM {name}").fetchone())


def filled(db, fill, times=1):
    name = new_table(db)
    return timed(lambda number: fill(name, number), times)[0], total(db, name)


def query(db, text, times):
    return timed(lambda _: str(db.execute(text).fetchall()), times)


def executemany(db):
    values = rows(200)
    return filled(db, lambda name, _: db.cursor().executemany(INSERT.format(name), values), 10)


def insert(db):
    values = rows(100)
    return filled(db, lambda name, number: db.execute(INSERT.format(name), values[number]), len(values))


def to_sql(db):
    frame, name = pandas.DataFrame(rows(20_000), columns=["id", "city", "cents", "price"]), f"t{next(numbers)}"
    engine = sqlalchemy.create_engine("postgresql+psycopg://", creator=lambda: psycopg.connect(db.info.dsn, password=db.info.password))
    engine.connect().close()
    took = timed(lambda _: frame.to_sql(name, engine, index=False))[0]
    engine.dispose()
    return took, total(db, name)


def update(db):
    name = million(db)
    took = timed(lambda number: db.execute(f"UPDATE {name} SET cents = cents + 1 WHERE id = %s", [number * 99_991]), 10)[0]
    return took, total(db, name)


def copy(db):
    text = "".join("\t".join(map(str, row)) + "\n" for row in rows(300_000)).encode()

    def send(name, _):
        with db.cursor().copy(f"COPY {name} FROM STDIN") as stream:
            stream.write(text)

    return filled(db, send)


def fetch(db):
    name = million(db)
    return timed(lambda _: len(db.execute(f"SELECT * FROM {name}").fetchall()))


WORK = {
    "SELECT 1": lambda db: query(db, "SELECT 1", 2000),
    "INSERT of one row": insert,
    "executemany of 200 rows": executemany,
    "count over 90 single inserts": lambda db: query(db, f"SELECT count(*) FROM {singly_inserted(db, 90)}", 200),
    "sum over 2,000 single inserts": lambda db: query(db, f"SELECT sum(cents) FROM {singly_inserted(db, 2000)}", 20),
    "to_sql of 20,000 rows": to_sql,
    "UPDATE of one row in a million": update,
    "COPY of 300,000 rows": copy,
    "fetch of a million rows": fetch,
    "groups of a million rows": lambda db: query(db, f"SELECT city, sum(cents) FROM {million(db)} GROUP BY 1 ORDER BY 1", 10),
}

for line in sys.stdin:
    work, _, address = json.loads(line).partition("|")
    print(json.dumps([WORK[work](connect(address))] if work else [[name] for name in WORK]), flush=True)
