"""Builds a table from Delta Lake's protocol, and prints how deltalake sums up its versions. Arguments: a function, a folder."""
import base64, json, os, pathlib, string, struct, sys, uuid, zlib

import pyarrow as pa
import pyarrow.parquet as pq
from deltalake import DeltaTable, QueryBuilder
from pyroaring import BitMap

ROOT = pathlib.Path(sys.argv[2])
LOG = ROOT / "_delta_log"
COLUMNS = {"id": "long", "n": "long", "shop": "string"}


def write(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def commit(version, *actions, suffix="json"):
    write(LOG / f"{version:020}.{suffix}", "\n".join(map(json.dumps, actions)).encode())


def field(name, kind, stored=None, number=None):
    mapping = {"delta.columnMapping.physicalName": stored, "delta.columnMapping.id": number} if stored else {}
    return {"name": name, "type": kind, "nullable": True, "metadata": mapping}


def define(features, fields=None, **settings):
    schema = json.dumps({"type": "struct", "fields": fields or [field(*column) for column in COLUMNS.items()]})
    return [{"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": features, "writerFeatures": features}},
            {"metaData": {"id": ROOT.name, "format": {"provider": "parquet", "options": {}}, "schemaString": schema,
                          "partitionColumns": ["shop"], "configuration": settings}}]


def data(rows, shop, key="shop", **statistics):
    path = ROOT / f"{uuid.uuid4()}.parquet"
    ROOT.mkdir(parents=True, exist_ok=True)
    pq.write_table(rows, path)
    return {"path": path.name, "partitionValues": {key: shop}, "size": path.stat().st_size, "modificationTime": 1, "dataChange": True,
            "stats": json.dumps({"numRecords": len(rows), **statistics})}


def numbers(count, kind=pa.int64()):
    return pa.table({"id": pa.array(range(count), kind), "n": pa.array([i % 7 for i in range(count)], kind)})


def z85(content):
    digits, upper, lower = string.digits, string.ascii_uppercase, string.ascii_lowercase
    alphabets = digits + upper + lower + "!#$%&()*+-;<=>?@^_`{|}~", digits + lower + upper + ".-:+=^!/*?&<>()[]{}@%$#"
    return base64.b85encode(content, pad=True).decode().translate(str.maketrans(*alphabets))


def without(file, rows, inline=True):
    bitmap, name = BitMap(rows, optimize=not inline), uuid.uuid4()
    content = struct.pack("<iqi", 1681511377, 1, 0) + bitmap.serialize()
    vector = {"storageType": "i", "pathOrInlineDv": z85(content), "sizeInBytes": len(content), "cardinality": len(bitmap)}
    if not inline:
        framed = struct.pack(">bi", 1, len(content)) + content + struct.pack(">I", zlib.crc32(content))
        write(ROOT / "ab" / f"deletion_vector_{name}.bin", framed)
        vector |= {"storageType": "u", "pathOrInlineDv": "ab" + z85(name.bytes), "offset": 1}
    return file | {"deletionVector": vector}


def summary(version=None):
    query = "SELECT count(*), sum(id), sum(n), min(shop), max(shop) FROM t"
    rows = pa.table(QueryBuilder().register("t", DeltaTable(ROOT, version=version)).execute(query).read_all())
    return " ".join(str(value) for value in rows.to_pylist()[0].values())


def deletion_vectors():
    """The last vector has each kind of container: a run, a bitmap and an array.

    deltalake 1.5 sometimes deletes the wrong rows of a file with more than 8,192. It confirms the counts, and Python computes the sums.
    """
    whole = data(numbers(200_000), "a")
    deleted = [[], [3, 4], [*range(3, 150_000), *range(150_001, 190_000, 3), 199_999]]
    few, many = without(whole, deleted[1]), without(whole, deleted[2], inline=False)
    commit(0, *define(["deletionVectors"]), {"add": data(numbers(5), "b")}, {"add": whole})
    commit(1, {"add": few}, {"remove": whole})
    commit(2, {"remove": few}, {"add": many})
    kept = [[*range(5), *set(range(200_000)).difference(rows)] for rows in deleted]
    summaries = [f"{summary(version).split()[0]} {sum(ids)} {sum(i % 7 for i in ids)} a b" for version, ids in enumerate(kept)]
    pq.write_table(numbers(200_000), ROOT / whole["path"], row_group_size=50_000)
    return summaries


def mapping_by_name():
    """The files have a dropped column that was called id. Its statistics would rule out every row."""
    def stored(name, kind, number):
        return pa.field(name, kind, metadata={"PARQUET:field_id": str(number)})

    points = {"type": "array", "containsNull": True, "elementType": {"type": "struct", "fields": [field("x", "long", "c5", 5)]}}
    fields = [field(*column, f"c{number}", number) for number, column in enumerate((COLUMNS | {"points": points}).items(), 1)]
    schema = pa.schema([stored("c1", pa.int64(), 1), stored("c2", pa.int64(), 2), stored("id", pa.int64(), 6),
                        stored("c4", pa.list_(pa.struct([stored("c5", pa.int64(), 5)])), 4)])
    rows = pa.table([[1, 2], [5, None], [-9, -9], [[{"c5": 7}, None], None]], schema=schema)
    file = data(rows, "a", "c3", minValues={"id": -9, "c1": 1}, maxValues={"id": -9, "c1": 2})
    commit(0, *define(["columnMapping"], fields, **{"delta.columnMapping.mode": "name"}), {"add": file})
    return [summary()]


def mapping_by_id():
    """deltalake 1.5 fails in this mode, so it reads the same files by name."""
    summaries, log = mapping_by_name(), LOG / f"{0:020}.json"
    log.write_text(log.read_text().replace('mode": "name"', 'mode": "id"'))
    return summaries


def checkpoint_v2():
    """The second sidecar has the tombstone of a file that the first has with a deletion vector."""
    whole, sidecars = data(numbers(9), "a"), []
    text, strings = pa.string(), pa.map_(pa.string(), pa.string())
    vector = pa.struct({"storageType": text, "pathOrInlineDv": text, "offset": pa.int32(), "sizeInBytes": pa.int32(),
                        "cardinality": pa.int64()})
    file = pa.struct({"path": text, "partitionValues": strings, "size": pa.int64(), "modificationTime": pa.int64(),
                      "dataChange": pa.bool_(), "stats": text, "deletionVector": vector})
    for number, action in enumerate([{"add": without(whole, [2])}, {"remove": whole}]):
        write(path := LOG / "_sidecars" / f"{number}.parquet", b"")
        pq.write_table(pa.Table.from_pylist([action], pa.schema({"add": file, "remove": file})), path)
        sidecars.append({"sidecar": {"path": path.name, "sizeInBytes": path.stat().st_size, "modificationTime": 1}})
    for name in uuid.uuid4(), uuid.uuid4():
        head = [{"checkpointMetadata": {"version": 5}}, *define(["v2Checkpoint", "deletionVectors"])]
        commit(5, *head, *sidecars, suffix=f"checkpoint.{name}.json")
    commit(6, {"add": data(numbers(3), "b")})
    return [summary()]


def widening():
    """deltalake reads the narrow files only as long as the table does not name the feature or have a void column."""
    commit(0, *define([]), {"add": data(numbers(9, pa.int16()), "a")}, {"add": data(pa.table({"id": [2**40], "n": [1]}), "b")})
    rows = summary()
    commit(1, *define(["typeWidening"], [field(*column) for column in (COLUMNS | {"nothing": "void"}).items()]))
    return [rows]


print(json.dumps(globals()[sys.argv[1]]()), flush=True)

# The threads of pyarrow and deltalake can abort the interpreter while it shuts down.
os._exit(0)
