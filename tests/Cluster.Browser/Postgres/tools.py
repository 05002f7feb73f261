"""Runs transactions and real tools against Cluster and PostgreSQL. Arguments: a check, the two ports, and the folder of the main store."""
import contextlib, os, pathlib, random, subprocess, sys, tempfile, time

import psycopg

CHECK, *PORTS, STORE = sys.argv[1:]
URLS = [f"postgresql://postgres@127.0.0.1:{port}/postgresql?gssencmode=disable" for port in PORTS]


def connect(url=URLS[0]):
    return psycopg.connect(url, autocommit=True, prepare_threshold=None)


OURS, REAL, OTHER = connect(), connect(URLS[1]), connect()


def same(expected, actual, context=""):
    assert expected == actual, f"{context}\nExpected {expected!r}\n but got {actual!r}"


def answer(connection, query):
    try:
        cursor = connection.execute(query)
        return cursor.fetchall() if cursor.description else cursor.statusmessage
    except psycopg.Error as error:
        assert not connection.broken, (query, error)
        print(query, error, file=sys.stderr)
        return error.sqlstate


def compare(script):
    for query in script.replace("\n", ";").split(";"):
        if query.strip():
            same(answer(REAL, query), answer(OURS, query), query)


def refuses(state, words, *queries):
    """The last query fails. The others prepare its transaction block."""
    for query in queries[:-1]:
        OURS.execute(query)
    try:
        OURS.execute(queries[-1])
    except psycopg.Error as error:
        assert error.sqlstate == state and words in str(error), (queries, error.sqlstate, error)
        OURS.execute("rollback")
        return str(error)
    raise AssertionError(f"No error for {queries}")


def temporary_files():
    return {file.name for file in pathlib.Path(STORE, ".tmp").glob("query-*.parquet")}


def check_transactions():
    compare("""
        begin; create table staged (id int not null, price numeric(10, 2), note text, key uuid, at time, tags text[], doc json)
        insert into staged (id, price) values (1, 1), (2, 2.55); insert into staged (note, id) values ('a, (b''', 3)
        insert into staged (id, note) values (5, (select max(note) from staged)), (-60, ''), (2 * 4, 'a' || 1), (30, upper('x'))
        insert into staged values (4, 0.005, 'x', 'f0e1d2c3-b4a5-9687-7869-5a4b3c2d1e0f', '10:00', array['a', null], '{"a": 1}')
        select * from staged order by id; create index on staged (id); commit; select * from staged order by id
        select column_name, is_nullable from information_schema.columns where table_name = 'staged' order by ordinal_position
        begin; insert into staged (id) select id + 10 from staged; savepoint s; delete from staged where id > 2
        update staged set price = price / 3, id = -id where price > 1; select * from staged order by id; rollback to s
        update staged set note = (select max(city) from goods) where id in (select max(id) from staged) or id = 4; commit
        select * from staged order by id
        begin; drop table staged; select count(*) from pg_class where relname = 'staged'; select * from staged; rollback
        begin; create table staged (a int); rollback; begin; insert into staged (id) values (9); select 1 / 0; commit
        begin; delete from staged; insert into staged (id) values (7); select id from staged; commit; select id from staged
        begin; truncate staged; rollback; begin read only; insert into staged (id) values (8); rollback; select id from staged
        begin; drop table if exists staged; create table staged as select id, price, seen from goods where id < 3
        select count(*) from pg_class where relname = 'staged'; commit; select * from staged order by id
        begin; create view staged_view as select id from staged; commit; select sum(id) from staged_view
        begin; drop view staged_view; commit; begin; drop table staged; commit; select * from staged""")
    with OURS.transaction(), REAL.transaction():
        for connection in OURS, REAL:
            connection.execute("create table staged (id int, note text)")
            with connection.cursor().copy("copy staged from stdin") as copy:
                copy.write("1\t1.10\n2\t\\N\n")
    compare("select * from staged order by id")


def check_random_transactions():
    random.seed(1)
    conditions = ["id = N", "id < N", "qty > N", "qty is null", "id % 3 = N % 3", "id in (select qty from staged)"]
    forms = ["insert into staged values (N, N), (N, null)", "insert into staged select qty, id from staged where C", "savepoint s",
             "update staged set qty = qty + N where C", "update staged set id = qty, qty = id where C", "delete from staged where C",
             "rollback to s", "select * from staged order by 1, 2"]
    compare("create table staged (id int, qty int); insert into staged values (1, 1), (1, 1), (2, 5), (3, null), (4, 2)")
    for _ in range(40):
        script = ";".join(random.choice(forms).replace("C", random.choice(conditions)) for _ in range(6))
        script = "".join(str(random.randrange(6)) if letter == "N" else letter for letter in script)
        compare(f"begin; savepoint s; {script}; {random.choice(['commit'] * 4 + ['rollback'])}; select * from staged order by 1, 2")


def check_isolation():
    files, insert = temporary_files(), "insert into staged select 9, 9"
    OURS.execute("create table staged (id int not null, qty int); insert into staged values (1, 1), (2, 2)")
    OURS.execute("create view staged_view as select * from staged")
    refuses("25001", "only one table", "begin", insert, "delete from goods")
    refuses("25001", "would not see", "begin", insert, "select count(*) from staged_view")
    refuses("25001", "would not see", "begin", insert, "select count(*) from pg_class, staged")
    refuses("25001", "random()", "begin", "delete from staged where random() < 0.5")
    refuses("25001", "MERGE", "begin", "merge into staged using goods g on g.id = staged.id when matched then delete")
    refuses("22000", "NOT NULL", "begin", "drop table staged", "create table staged (a int not null)", "insert into staged values (null)",
            "commit")
    with connect() as lost:
        lost.execute(f"begin; drop table staged; create table staged (id int, qty int); {insert}")
        assert temporary_files() - files
        same([(1, 1), (2, 2)], answer(OTHER, "select * from staged order by id"))
        lost.close()
    while temporary_files() - files:
        time.sleep(0.05)
    same([(1, 1), (2, 2)], answer(OTHER, "select * from staged order by id"))

    # Another writer's change of the same row is not lost, and one of another row is no conflict.
    OURS.execute("begin; update staged set qty = qty + 1 where id = 1")
    OTHER.execute("update staged set qty = 10 where id = 1")
    refuses("40001", "changed meanwhile", "commit")
    OURS.execute("begin; update staged set qty = qty + 1 where id = 1")
    OTHER.execute("update staged set qty = 20 where id = 2")
    OURS.execute("commit; begin isolation level repeatable read; select 1")
    OTHER.execute(insert)
    same([(1, 11), (2, 20)], answer(OURS, "select * from staged order by id"))
    same([(2,)], answer(OURS, "select count(*) from staged_view"))
    same([(2,)], answer(OURS, "select count(*) from pg_class, staged where relname = 'staged'"))
    refuses("25001", "cannot write", insert)
    same([(3,)], answer(OURS, "select count(*) from staged"))

    # A file has no versions, so only the first query can read it, also through a view in DuckDB's SQL.
    with tempfile.TemporaryDirectory(dir=pathlib.Path(STORE).parent.parent) as folder, psycopg.connect(URLS[0], dbname="cluster") as duck:
        file, repeats, duck.autocommit = pathlib.Path(folder, "one.csv"), "begin isolation level repeatable read", True
        file.write_text("id\n1\n")
        duck.execute(f"create or replace view staged_view as select id from '{file}' union all select id from staged")
        refuses("25001", "first query", repeats, "select * from staged_view", "select * from staged_view")
        refuses("25001", "first query", repeats, f"select * from '{file}'", f"select * from '{file}'")
        duck.execute("create or replace view staged_view as with rows as (from staged) from rows")
        OURS.execute(f"{repeats}; select 1")
        duck.execute(insert)
        same([(3,)], answer(OURS, "select count(*) from staged_view"))


def check_requests():
    """The statements of one message, or those before one Sync, commit together."""
    compare("create table staged (id int)")
    for request in ["insert into staged values (3); insert into staged values (1 / 0)", "insert into staged values (4); select nope",
                    "insert into staged values (5); commit; insert into staged values (6); select 1 / 0",
                    "insert into staged values (7); begin; insert into staged values (8); rollback",
                    "insert into staged values (9); rollback; insert into staged values (10); update staged set id = -id",
                    "set statement_timeout = '5min'; select 1 / 0", "set local statement_timeout = '5min'; select 1"]:
        same(answer(REAL, request), answer(OURS, request), request)
        compare("select * from staged order by id; show statement_timeout")
    for divisors in [1, 0, 2], [1, 2]:
        for connection in OURS, REAL:
            with contextlib.suppress(psycopg.errors.DivisionByZero):
                connection.cursor().executemany("insert into staged values (100 / %s)", [(divisor,) for divisor in divisors])
        compare("select * from staged order by id")
    refuses("25001", "one at a time", "insert into staged values (11); delete from goods")
    compare("select * from staged order by id")


def check_clock():
    compare("""
        create table staged (id int, seen timestamptz, dice float8); insert into staged values (1, '2020-01-01'), (2, '2020-01-01')
        create view staged_view as select id, seen, now() as asked from staged
        begin; select count(*) from staged_view where asked = now(); select statement_timestamp() > now()
        update staged set seen = now() where id = 1; delete from staged where seen < current_timestamp
        insert into staged values (3, now()); select count(distinct seen) from staged; commit
        select id from staged order by id; select count(distinct seen) from staged; select count(*) from staged_view where asked > seen""")
    OURS.execute("begin; insert into staged values (4, null, random())")
    dice = answer(OURS, "select dice from staged where id = 4")
    OURS.execute("commit")
    same(dice, answer(OURS, "select dice from staged where id = 4"))


def check_absent():
    for query in ["create schema if not exists s", "create temporary table t (a int)", "create sequence s", "create table t (a serial)",
                  "create unique index on goods (id)", "select * from s.goods", "drop table s.goods", "grant select on goods to ada",
                  "insert into goods (id) values (1) returning id", "create materialized view v as select 1"]:
        assert "database cluster" not in refuses("0A000", "Cluster has no", query)
    refuses("42P01", "nowhere", "create index i on nowhere (id)")
    notices = []
    OURS.add_notice_handler(lambda notice: notices.append(notice.message_primary))
    same("CREATE INDEX", answer(OURS, "create index concurrently if not exists i on public.goods using btree (lower(city))"))
    assert "No index was created" in notices[0], notices


def check_pandas():
    import pandas, sqlalchemy
    frame = pandas.DataFrame({
        "Count": range(1500), "ratio": [0.1, -1e-7, None] * 500, "note": ["a'b\\\"\n😀", "1.10", None] * 500,
        "fresh": [True, False, True] * 500, "seen": pandas.date_range("2026-01-01", periods=1500, freq="61s")})
    for driver in "psycopg2", "psycopg":
        engines = [sqlalchemy.create_engine(url.replace("postgresql:", f"postgresql+{driver}:")) for url in URLS]
        for rows, options in (frame, {}), (frame[:3], {"if_exists": "append"}), (frame[["note"]][:20], {"if_exists": "replace"}):
            same(*[rows.to_sql("staged", engine, **options) for engine in engines])
            compare("select * from staged order by 1")
        try:
            pandas.DataFrame({"day": ["2026-02-30"]}).to_sql("staged", engines[0], if_exists="replace", dtype={"day": sqlalchemy.Date})
            raise AssertionError("The table has an impossible date.")
        except (sqlalchemy.exc.DataError, pandas.errors.DatabaseError):
            compare("select * from staged order by 1")
        same(3, len(answer(OURS, "describe history staged")))
        compare("drop table staged")


def check_postgres_fdw():
    compare("create table staged as select n from generate_series(1, 250) n; create view staged_view as select * from staged")
    REAL.execute(f"""
        create extension postgres_fdw; create schema remote;
        create server ours foreign data wrapper postgres_fdw options (host '127.0.0.1', port '{PORTS[0]}', dbname 'postgresql');
        create user mapping for postgres server ours options (password '{os.environ["PGPASSWORD"]}');
        import foreign schema public from server ours into remote""")
    for query in ["select * from S.goods order by id", "select count(*), sum(n) from S.staged_view",
                  "select id from S.goods where city like 'O%' and price > 6 and sold >= '2025-01-01' and id in (1, 2, 3) and fresh",
                  "select city, count(*), max(seen), sum(price) from S.goods group by 1 order by 1",
                  "select g.id, n from S.goods g left join S.staged on n = qty order by 1 desc limit 3",
                  "select id, (select count(*) from S.staged where n > g.id) from public.goods g order by 1",
                  "select id, (select count(*) from S.staged where n + random() * 0 > g.id) from public.goods g order by 1"]:
        same(REAL.execute(query.replace("S.", "public.")).fetchall(), REAL.execute(query.replace("S.", "remote.")).fetchall(), query)
    compare("begin; declare c cursor for select n from staged order by n; fetch 3 from c; move backward all in c; fetch all from c")
    compare("move backward all in c; fetch 1 from c; commit")


def check_pgcli():
    """Runs pgcli in a terminal, because only there does it ask the catalog for its completions."""
    import pty, select
    with tempfile.TemporaryDirectory() as home:
        pathlib.Path(home, "config").write_text("[main]\nenable_pager = False\nkeyring = False\n")
        terminal, child = pty.openpty()
        pgcli = subprocess.Popen(
            [sys.executable, "-m", "pgcli", "--pgclirc", f"{home}/config", URLS[0]], stdin=child, stdout=child, stderr=child,
            env=os.environ | {"HOME": home, "XDG_CONFIG_HOME": home, "TERM": "xterm", "PROMPT_TOOLKIT_NO_CPR": "1"})

        def expect(keys, text, again=b""):
            os.write(terminal, keys)
            screen, deadline = b"", time.monotonic() + 120
            while text not in screen:
                assert b"Traceback" not in screen and time.monotonic() < deadline, screen.decode()
                if select.select([terminal], [], [], 0.5)[0]:
                    screen += os.read(terminal, 65536)
                else:
                    os.write(terminal, again)

        try:
            expect(b"", b"postgresql>")
            expect(b"select * from goo", b"goods", again=b"\x7fo")
            expect(b"\x15select sum(big) from goods\r", b"9000009994")
            expect(b"\\d goods\r", b"numeric(10,2)")
        finally:
            pgcli.kill()
            pgcli.wait()


try:
    globals()[f"check_{CHECK}"]()
finally:
    for connection in OURS, REAL:
        for cleanup in "rollback", "drop view if exists staged_view", "drop table if exists staged":
            connection.execute(cleanup)
    REAL.execute("drop extension if exists postgres_fdw cascade; drop schema if exists remote")
