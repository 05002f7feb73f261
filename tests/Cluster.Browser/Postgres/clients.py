"""Runs one check with a PostgreSQL client, and prints the rows that it returns as JSON."""
import faulthandler, glob, hashlib, json, os, shutil, signal, socket, ssl, struct, subprocess, sys, urllib.request, uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import date, datetime, timedelta
from decimal import Decimal

PORT, TOKEN, ISSUER, QUERY, ENDLESS, CHECK, *MORE = sys.argv[1:]
PIPE = ENDLESS.split("'")[1]
VALUES = (1, "x'; --")
faulthandler.dump_traceback_later(120, exit=True)
os.environ.update(PGHOST="localhost", PGHOSTADDR="127.0.0.1", PGPORT=PORT, PGUSER="any", PGPASSWORD=TOKEN, PGDATABASE="cluster",
                  PGSSLMODE="verify-full", PGSSLROOTCERT=ISSUER, PGGSSENCMODE="disable")


def same(expected, actual):
    assert expected == actual, f"Expected {expected!r}, but got {actual!r}"


def fails(state, call, *arguments):
    try:
        call(*arguments)
    except Exception as error:
        assert state == (error.diag.sqlstate if hasattr(error, "diag") else error.args[0]), (state, arguments, error)
        return error
    raise AssertionError(f"No error {state} for {arguments}")


def cancels(execute, cancel):
    # Opening the pipe waits until the query reads it.
    running = ThreadPoolExecutor().submit(execute, ENDLESS)
    with open(PIPE, "w"):
        cancel()
        fails("57014", running.result)


def connect(**options):
    import psycopg
    return psycopg.connect(autocommit=True, **options)


def check_psql():
    if not shutil.which("psql"):
        raise ModuleNotFoundError(name="psql")

    def run(script):
        command = ["psql", "-XAt", "-F,", "-vON_ERROR_STOP=1", f"-vid={VALUES[0]}", f"-vcity={VALUES[1]}"]
        return subprocess.check_output(command, input=script, text=True).splitlines()

    same(["public,big_sales,table,ada"], run(r"\dt"))
    same(["public,cities,view,ada"], run(r"\d")[1:])
    same(["id,integer,,,", "city,text,,,", "price,numeric(10,2),,,", "sold,date,,,"], run(r"\d big_*"))
    same(["public", "public", "cluster", "city", "id"],
         [line.split(",")[0] for line in run("\\dt+ \\dn \\l \\d+ cities \\d+ public.big_sales")][:5])
    psql = subprocess.Popen(["psql", "-Xc", ENDLESS], stderr=subprocess.PIPE, text=True)
    with open(PIPE, "w"):
        psql.send_signal(signal.SIGINT)
        assert "The statement was canceled" in psql.communicate()[1]
    return [[line] for line in run(QUERY.replace("?", "%s") % (":id", ":'city'"))]


def driver(connection):
    cursor = connection.cursor()
    cursor.execute("SELECT table_name FROM information_schema.tables WHERE table_schema = %s ORDER BY 1", ["public"])
    same([("big_sales",), ("cities",)], cursor.fetchall())
    values = (None, True, -2**63, Decimal("-1.2345678"), "a\\b'\u00a0$1", date(2024, 2, 29), timedelta(-1, 5, 7), [1, None])
    cursor.execute("SELECT hex(%s)" + ", %s" * len(values), (b"\0\1\xff", *values))
    same(("0001FF", *values), cursor.fetchone())
    cursor.execute("SELECT id FROM big_sales WHERE city = ANY(%s) AND sold > %s", (["Oslo", "L'Aquila"], "2026-01-03"))
    same([(4,)], cursor.fetchall())
    cancels(cursor.execute, connection.cancel)
    connection.rollback()
    cursor.execute(QUERY.replace("?", "%s"), VALUES)
    return cursor.fetchall()


def check_psycopg2():
    import psycopg2
    return driver(psycopg2.connect(""))


def check_psycopg():
    import psycopg
    return driver(psycopg.connect(prepare_threshold=0))


def check_pandas():
    import pandas, sqlalchemy
    for name in "psycopg2", "psycopg":
        engine = sqlalchemy.create_engine(f"postgresql+{name}://")
        catalog = sqlalchemy.inspect(engine)
        same((["big_sales"], ["cities"], False), (catalog.get_table_names(), catalog.get_view_names(), catalog.has_table("none")))
        same(["INTEGER", "TEXT", "NUMERIC(10, 2)", "DATE"], [str(column["type"]) for column in catalog.get_columns("big_sales")])
        same("SELECT city FROM big_sales", catalog.get_view_definition("cities"))
        same((4, 4), pandas.read_sql_table("big_sales", engine, schema="public").shape)
        same(sum(range(50_000)), pandas.read_sql("FROM range(50000) t(n)", engine).n.sum())
    return pandas.read_sql(QUERY.replace("?", "%s"), engine, params=VALUES).values.tolist()


def check_odbc():
    import pyodbc
    if not (drivers := glob.glob("/usr/lib/*/odbc/psqlodbcw.so")):
        raise ModuleNotFoundError(name="odbc-postgresql")
    connection = pyodbc.connect(driver=drivers[0], server="localhost", port=PORT, database="cluster", uid="any", pwd=TOKEN,
                                sslmode="verify-full")
    cursor = connection.cursor()
    same([("big_sales", "TABLE"), ("cities", "VIEW")], [(row.table_name, row.table_type) for row in cursor.tables()])
    same([("id", "int4"), ("city", "text"), ("price", "numeric"), ("sold", "date")],
         [(row.column_name, row.type_name) for row in cursor.columns("big_sales")])
    same([], cursor.primaryKeys("big_sales").fetchall())
    for condition, value, count in [("id > ?", 1.6, 3), ("price < ?", Decimal("1.2501"), 2), ("sold > ?", date(2026, 1, 3), 2),
                                    ("sold::TIMESTAMP < ?", datetime(2026, 1, 3, 12), 2), ("city = ?", None, 0), ("id * ? > 4", 1.5, 2),
                                    ("encode(city) = ?", b"Oslo", 1)]:
        same((condition, count), (condition, cursor.execute(f"SELECT count(*) FROM big_sales WHERE {condition}", value).fetchval()))
    # Braces are ODBC's escapes.
    cancels(lambda query: cursor.execute(query.replace("{'line':", "struct_pack(line :=").replace("}", ")")), cursor.cancel)
    return cursor.execute(QUERY, VALUES).fetchall()


def check_values(real_port):
    """Both servers get the same literals. Then ours gets each value as a parameter, in the bytes that PostgreSQL gave."""
    ours, real = connect().pgconn, connect(port=real_port, user="postgres", dbname="postgres", sslmode="disable").pgconn
    real.exec_(b"SET TimeZone = UTC")
    literals = {
        "bool": ["t", "f"], "int2": ["-32768"], "int4": ["2147483647"], "int8": ["-9223372036854775808"], "float4": ["0.1", "NaN"],
        "float8": ["0.30000000000000004", "-0", "5e-324", "1.7976931348623157e308", "-Infinity"],
        "numeric(38,0)": ["9" * 38, "0", "-100000000"], "numeric(38,37)": ["-1." + "23" * 18, "1e-37"], "numeric(9,2)": ["0", "10000.5"],
        "text": ["", "ü😀\\\n"], "bytea": ["\\x", "\\x005cff27"], "uuid": ["f0e1d2c3-b4a5-9687-7869-5a4b3c2d1e0f"], "json": ['{"a": [1]}'],
        "date": ["0001-01-01", "1600-02-29", "1999-12-31", "12345-06-07", "infinity", "-infinity"], "time": ["00:00:00.00001", "24:00:00"],
        "timestamp": ["1969-12-31 23:59:59.999999", "200000-01-01 00:00:10", "-infinity"], "timestamptz": ["2026-06-01 00:00:00+05:30"],
        "interval": ["0 days", "14 months 1 day", "-1 month 2 days -3 seconds", "-1 day 1 microsecond", "-3000000 hours"],
    }
    for kind, texts in literals.items():
        cells = [f"'{text}'::{kind}" for text in texts] + [f"NULL::{kind}"]
        cells += [] if kind == "json" else [f"ARRAY[{', '.join(cells)}]", f"ARRAY[]::{kind}[]"]
        cells += [f"(DATE '0001-01-01' - 400)::{kind}"] if kind in ("date", "timestamp") else []
        for binary in 0, 1:
            def select(server, cells, values=None, types=None):
                result = server.exec_params(f"SELECT {', '.join(cells)}".encode(), values, types, values and [binary] * len(cells), binary)
                assert result.ntuples == 1, (kind, result.error_message)
                return [result.get_value(0, i) for i in range(len(cells))], [result.ftype(i) for i in range(len(cells))]

            expected = select(real, cells)
            same(expected, select(ours, cells))
            same(expected, select(ours, [f"${i + 1}" for i in range(len(cells))], *expected))


def check_duckdb_types():
    connection = connect()
    cells = {f"{2**127 - 1}::HUGEINT": 2**127 - 1, f"{2**64 - 1}::UBIGINT": 2**64 - 1, "255::UTINYINT": 255, "'b'::ENUM('a', 'b')": "b",
             "{'bit': [1.5], 'b': '\"'}": {"bit": [1.5], "b": '"'}, "MAP {1: true, 2: NULL}": {"1": True, "2": None}, "[]": [],
             "[[1], [], NULL]": [[1], [], None], "[1, 2]::INT[2]": [1, 2], "TIMESTAMP_NS '2026-01-01'": datetime(2026, 1, 1)}
    for binary in False, True:
        rows = connection.execute(f"SELECT {', '.join(cells)} FROM range(3000)", binary=binary).fetchall()
        same((3000, tuple(cells.values())), (len(rows), rows[-1]))
    same(("id", "INTEGER"), connection.execute("DESCRIBE big_sales").fetchone()[:2])
    same(4, connection.execute("SUMMARIZE big_sales").fetchone()[-2])
    same("physical_plan", connection.execute("EXPLAIN SELECT 1").fetchone()[0])
    key = str(uuid.UUID(int=2**127 + 2**126))
    same((True, True), connection.execute(f"SELECT UUID '{key}' = %s, true = %s", (key, "t")).fetchone())
    for state, cell in [("0A000", "[TIMETZ '10:00:00+02']"), ("0A000", "{'a': 1::UHUGEINT}"), ("22021", "'a' || chr(0)"),
                        ("22003", "TIMESTAMP_NS '2026-01-01 00:00:00.000000001'")]:
        fails(state, connection.execute, f"SELECT {cell}")


def check_typed_parameters():
    connection, exact, spaces = connect(), Decimal("1.23456"), ["\u00a0a", "b\u3000"]
    same((exact, exact, exact, [exact], spaces), connection.execute(
        "SELECT %s::numeric, %s::numeric, CAST(%s AS numeric), %s::numeric[], %t::text[]",
        ["1.23456", 1.23456, exact, [1.23456], spaces]).fetchone())
    for state, kind, value in [("22003", "numeric", "0." + "1" * 39), ("22003", "real", "1e40"), ("22007", "date", "01/02/03"),
                               ("22007", "time", "10:00:00 PM"), ("22007", "interval", "1 day 01:00:00 ago")]:
        fails(state, connection.execute, f"SELECT CAST(%s AS {kind})", [value])


def check_untyped_parameters():
    connection = connect()
    rows = "(VALUES (1, '1.1', 1.25, 0.30000000000000004e0), (2, '1.10', 1.26, 0.3e0)) t(id, name, price, ratio)"
    for condition, values, ids in [("id = %s", ["1.6"], []), ("%s<id", ["16e-1"], [2]), ("name=%s", ["1.10"], [2]),
                                   ("name <> %s AND price < %s", ["1.10", "1.251"], [1]), ("name NOT IN (%s, %s)", ["1.1", "7.5"], [2]),
                                   ("price IN (%s, %s)", ["1.251", "1.26"], [2]), ("id BETWEEN %s AND %s", ["1.4", "2.4"], [2]),
                                   ("ratio = %s", ["0.30000000000000004"], [1]), ("name LIKE %s", ["1.1"], [1]),
                                   ("price * %s > 1.26", ["1.001"], [2]), ("id = ANY(%s)", [[]], []), ("id > %s", [".6"], [1, 2]),
                                   ("id > %s", ["+0.16e1"], [2]), ("%s IS NULL OR id > %s", ["1.6", "1.6"], [2]),
                                   ("'2026-01-0' || id || ' +01' = %s", ["2026-01-02 +01"], [2])]:
        same((condition, ids), (condition, [row[0] for row in connection.execute(f"FROM {rows} WHERE {condition}", values)]))
    same(("1.50", 4), connection.execute("SELECT %s, count(*) FROM big_sales AT (VERSION => %s)", ["1.50", 0]).fetchone())
    fails("42P18", connection.execute, "CREATE TABLE unclear AS FROM big_sales WHERE id > %s", ["1.6"])
    fails("42P18", connection.execute, f"FROM {rows} WHERE name = (SELECT %s)", ["1.10"])
    for kind, misread in [("date", "3000-01-01 BC"), ("date", "01/02/03"), ("timestamp", "1-2-03 10:00:00"), ("time", "10:00:00 PM")]:
        fails("42P18", connection.execute, f"SELECT NULL::{kind} > %s", [misread])
        same((misread,), connection.execute("SELECT %s::text", [misread]).fetchone())
    fails("22007", connection.execute, "SELECT %s::time", ["10:00:00 PM"])


def check_split(url):
    import duckdb
    path, alone = f"{PIPE}.parquet", duckdb.connect()
    alone.execute(f"""
        COPY (SELECT n, 'c' || n % 3 AS city, n * 0.01 AS price, TIMESTAMP '2026-01-01' + to_seconds(n) AS sold, md5(n::TEXT)::UUID AS key,
            repeat(md5(n::TEXT), 75) AS padding FROM range(30000) t(n))
        TO '{path}' (COMPRESSION uncompressed, ROW_GROUP_SIZE 2048)""")
    query = (f"SELECT city, count(*), sum(n), sum(price), max(sold), min(key) FROM '{path}' "
             "WHERE n > %s AND city <> %s AND price < %s GROUP BY city ORDER BY city")
    try:
        # The protocol has no place for a plan, so HTTP gives that of the text that the port sends.
        sent, values = query % ("CAST('7' AS SMALLINT)", "$p2", "CAST('250.001' AS DECIMAL(6,3))"), {"p2": "c1"}
        body = json.dumps({"query": sent, "parameters": values}).encode()
        request = urllib.request.Request(f"{url}/api/sql", body, {"Content-Type": "application/json"})
        request.add_header("Authorization", f"Bearer {os.environ['CLUSTER_TOKEN']}")
        plan = json.loads(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).headers["Sql-Plan"])
        assert len(plan["silos"]) > 1, plan
        for binary in False, True:
            same(alone.execute(sent, values).fetchall(), connect().execute(query, [7, "c1", "250.001"], binary=binary).fetchall())
    finally:
        os.remove(path)


def check_errors():
    connection, notices = connect(), []
    for state, query, values, position in [("42601", "SELECT '😀'; SELECT 1 FROM WHERE", None, 27),
                                           ("42703", "SELECT %s,\n nope", [7], 13)]:
        same(str(position), fails(state, connection.execute, query, values).diag.statement_position)
    for state, query in [("42P01", "FROM nowhere"), ("22P02", "SELECT 'a'::INT"), ("42883", "SELECT nope()"), ("42P02", "SELECT $1"),
                         ("25P01", "DECLARE c CURSOR FOR SELECT 1"), ("42P01", "FROM 'missing.csv'")]:
        fails(state, connection.execute, query)
    with open(f"{PIPE}.csv", "w") as file:
        file.write("city,sales\nOslo,1\nRome,2\nTotal,3\n")
    connection.add_notice_handler(lambda notice: notices.append(notice.message_primary))
    same((3,), connection.execute("SELECT sum(sales) FROM read_csv(%s)", [file.name]).fetchone())
    # Release 0.4.0 stored the views of PostgreSQL clients in this form.
    connection.execute('CREATE VIEW outdated AS SELECT * FROM (SELECT CAST(3 AS INT) AS _t0) _q("n")')
    connection.execute("FROM outdated")
    connection.execute("DROP VIEW outdated")
    assert any("earlier release" in notice for notice in notices), notices
    assert "MaxMessageBytes" in str(fails("54000", connection.execute, "SELECT %s", ["x" * (5 << 20)]))


def check_settings():
    connection = connect(options="-c statement_timeout=5min")
    for query in "SET TIME ZONE 'Asia/Tokyo'", "SET search_path = other", "SET DateStyle = German", "BEGIN ISOLATION LEVEL SERIALIZABLE":
        fails("0A000", connection.execute, query)
    fails("42704", connection.execute, "SET integer_division = true")
    for query, value in ("BEGIN READ ONLY", "on"), ("COMMIT", "off"):
        same((value,), connection.execute(query).execute("SHOW transaction_read_only").fetchone())
    connection.execute("SET application_name = 'One'")
    connection.execute("BEGIN; SET application_name = 'Two'; SET LOCAL statement_timeout = 50")
    same("Two", connection.info.parameter_status("application_name"))
    fails("57014", connection.execute, ENDLESS)
    fails("25P02", connection.execute, "SELECT 1")
    same("ROLLBACK", connection.execute("COMMIT").statusmessage)
    same(("5min",), connection.execute("SHOW statement_timeout").fetchone())
    same(("One",), connection.execute("SELECT current_setting('application_name')").fetchone())


def check_writes():
    connection = connect()
    same("SELECT 1", connection.execute("CREATE TABLE notes AS SELECT 1 AS id, 'a' AS note").statusmessage)
    try:
        connection.execute("CREATE TABLE stamps (tags int[], here timestamp, instant timestamptz)")
        connection.execute("INSERT INTO stamps VALUES ([1, 2], %s, %s)", ["2026-01-31 23:30:00+01"] * 2)
        connection.execute("INSERT INTO stamps (instant, here) VALUES (%s, %s)", ["2026-01-31 23:30:00+01"] * 2)
        same([(23, 22)] * 2, connection.execute("SELECT hour(here), hour(instant) FROM stamps").fetchall())
        connection.execute("DROP TABLE stamps")
        same(1, connection.execute("INSERT INTO public.notes VALUES (%s, %s)", (2, "1.50")).rowcount)
        fails("25001", connection.execute, "BEGIN; INSERT INTO notes VALUES (3, 'in a block')")
        connection.execute("ROLLBACK")
        fails("25P01", connection.execute, "SET TRANSACTION READ ONLY")
        fails("25006", connection.execute, "SET TRANSACTION READ ONLY; INSERT INTO notes VALUES (3, 'read only')")
        fails("0A000", connection.execute, "INSERT INTO notes VALUES (3, current_user)")
        fails("25006", connect(options="-c default_transaction_read_only=on").execute, "DROP TABLE notes")
        assert "one at a time" in str(fails("25001", connection.execute, "INSERT INTO notes VALUES (3, 'first'); SELECT nope"))
        fails("25001", connection.cursor().executemany, "INSERT INTO notes VALUES (%s, 'batch')", [(3,), (5,)])
        connection.execute("SELECT 1; INSERT INTO notes VALUES (4, 'b')")
        same([(1, "a"), (2, "1.50"), (4, "b")], connection.execute("FROM notes ORDER BY id").fetchall())
    finally:
        connection.execute("DROP TABLE notes")


def check_catalog():
    connection = connect()
    for query, rows in {
        "SELECT data_type, numeric_precision, numeric_scale FROM information_schema.columns WHERE columns.column_name = 'price'":
            [("numeric", 10, 2)],
        "WITH t AS (SELECT tablename FROM pg_tables) SELECT count(*) FROM t WHERE tablename ~* 'SAL'": [(1,)],
        "SELECT attrelid::regclass, atttypid::regtype FROM pg_attribute WHERE attrelid = 'public.cities'::regclass": [("cities", "text")],
        "SELECT count(*) FROM information_schema.table_constraints": [(0,)],
        "SELECT current_database(), current_schema, 'pg_catalog.pg_class'": [("cluster", "public", "pg_catalog.pg_class")],
        "SELECT pg_backend_pid()": [(connection.info.backend_pid,)],
        "SELECT current_user, current_database() FROM big_sales WHERE city COLLATE nocase = 'OSLO'": [("ada", "cluster")],
    }.items():
        same(rows, connection.execute(query).fetchall())
    same(["big_sales", "cities"], [row[0] for row in connection.execute("SHOW TABLES")])
    fails("42P01", connection.execute, "SELECT attname FROM pg_attribute WHERE attrelid = 'nowhere'::regclass")


def check_thumbprint():
    plain = socket.create_connection(("127.0.0.1", int(PORT)))
    plain.sendall(struct.pack("!ii", 8, 80877103))
    same(b"S", plain.recv(1))
    with ssl.create_default_context(cafile=ISSUER).wrap_socket(plain, server_hostname="localhost") as tls:
        return [[hashlib.sha1(tls.getpeercert(binary_form=True)).hexdigest().upper()]]


try:
    print(json.dumps({"rows": [",".join(map(str, row)) for row in globals()[f"check_{CHECK}"](*MORE) or []]}))
except ModuleNotFoundError as missing:
    print(json.dumps({"missing": missing.name}))
