"""Uses Apache Superset through its REST API, with Cluster and with PostgreSQL. Arguments: an empty folder, and the URLs of both."""
import io, json, os, pathlib, secrets, sys

HOME, *URLS = sys.argv[1:]

# The application runs in this process, without a listener or a browser. Only its pages would send telemetry, and none is loaded.
pathlib.Path(HOME, "config.py").write_text(f"""
SECRET_KEY = {secrets.token_hex(32)!r}
SQLALCHEMY_DATABASE_URI = {f"sqlite:///{HOME}/superset.db"!r}
WTF_CSRF_ENABLED = TALISMAN_ENABLED = RATELIMIT_ENABLED = False
UPLOAD_FOLDER = IMG_UPLOAD_FOLDER = {HOME!r}
LOG_LEVEL = "WARNING"
""")
os.environ.update(SUPERSET_HOME=HOME, SUPERSET_CONFIG_PATH=f"{HOME}/config.py", SCARF_ANALYTICS="false")


def only_loopback(event, arguments):
    if event == "socket.connect" and isinstance(arguments[1], tuple) and arguments[1][0] != "127.0.0.1":
        raise PermissionError(f"Superset tried to reach {arguments[1]}.")


sys.addaudithook(only_loopback)

import flask_migrate, sqlalchemy
from superset.app import create_app

app = create_app()
with app.app_context():
    from superset.extensions import appbuilder, security_manager
    flask_migrate.upgrade()
    appbuilder.add_permissions(update_perms=True)
    security_manager.sync_role_definitions()
    password = secrets.token_hex(16)
    security_manager.add_user("ada", "Ada", "L", "ada@example.com", security_manager.find_role("Admin"), password)

client = app.test_client()


def call(path, body=None, **form):
    response = client.open(f"/api/v1/{path}", method="POST" if body or form else "GET", **({"json": body} if body else form))
    assert response.status_code in (200, 201), (path, response.status_code, response.text)
    return response.json


def chart(dataset, column, grain, time_range):
    """Saves a bar chart, and returns its values."""
    axis = {"columnType": "BASE_AXIS", "expressionType": "SQL", "label": column, "sqlExpression": column, "timeGrain": grain}
    total = {"expressionType": "SIMPLE", "aggregate": "SUM", "column": {"column_name": "amount"}, "label": "total"}
    query = {"columns": [axis, "city"], "metrics": ["count", total], "series_columns": ["city"], "series_limit": 2, "row_limit": 1000,
             "series_limit_metric": total, "orderby": [[total, False]],
             "filters": [{"col": column, "op": "TEMPORAL_RANGE", "val": time_range}]}
    saved = call("chart/", {
        "slice_name": "Sales", "viz_type": "echarts_timeseries_bar", "datasource_id": dataset, "datasource_type": "table",
        "query_context": json.dumps({"datasource": {"id": dataset, "type": "table"}, "queries": [query]})})
    rows = call(f"chart/{saved['id']}/data/")["result"][0]["data"]
    return sorted((row[column], row["city"], row["count"], row["total"]) for row in rows)


def use(name, url):
    connection = {"database_name": name, "sqlalchemy_uri": url}
    call("database/test_connection/", connection)
    database = call("database/", connection | {"allow_dml": True, "allow_ctas": True, "allow_file_upload": True})["id"]
    assert "orders" in [table["value"] for table in call(f"database/{database}/tables/?q=(schema_name:public)")["result"]]
    dataset = call("dataset/", {"database": database, "schema": "public", "table_name": "orders"})["id"]

    def sql_lab(sql, **options):
        return call("sqllab/execute/", {"database_id": database, "schema": "public", "sql": sql} | options)["data"]

    call(f"database/{database}/csv_upload/", data={
        "table_name": "targets", "schema": "public", "file": (io.BytesIO(b"city,goal\nOslo,1.5\nRome,2\n"), "targets.csv")})
    sql_lab("UPDATE targets SET goal = goal * 2 WHERE city = 'Oslo'")
    sql_lab("SELECT city, goal FROM targets WHERE goal > 2", select_as_cta=True, tmp_table_name="high", ctas_method="TABLE")
    seen = {
        "columns": [column["name"] for column in call(f"database/{database}/table_metadata/?name=orders&schema=public")["columns"]],
        "days": chart(dataset, "placed", "P1D", "2026-01-02T06:00:00 : 2026-01-09T00:00:00"),
        "weeks": chart(dataset, "due", "P1W", "2026-01-05 : 2026-02-01"),
        "written": sql_lab("SELECT * FROM high"),
    }

    # With its own data in SQLite, Superset allows one dataset of a name.
    for made in call("dataset/")["ids"]:
        assert client.delete(f"/api/v1/dataset/{made}").status_code == 200
    return seen


token = call("security/login", {"username": "ada", "password": password, "provider": "db"})["access_token"]
client.environ_base["HTTP_AUTHORIZATION"] = f"Bearer {token}"
assert sqlalchemy.inspect(sqlalchemy.create_engine(URLS[0])).get_indexes("orders") == []
ours, real = use("Cluster", URLS[0]), use("PostgreSQL", URLS[1])
assert ours == real, f"{ours}\n{real}"
assert (len(real["days"]), len(real["weeks"]), real["written"]) == (14, 8, [{"city": "Oslo", "goal": 3}]), real
