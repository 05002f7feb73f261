"""Reads a Parquet file's path from each line. The first file becomes a table, and deltalake merges the others into it."""
import json, os, sys

import pyarrow.dataset
import pyarrow.parquet
from deltalake import DeltaTable, write_deltalake, __version__

# Version 1 skips files by the range of the source's keys only without streaming.
merging = {} if __version__ < "1" else {"streamed_exec": False}
writing = {"max_rows_per_file": 800_000} if __version__ < "1" else {"target_file_size": 64_000_000}

for line in sys.stdin:
    file, counts = json.loads(line), {}
    if not os.path.exists("peer"):
        write_deltalake("peer", pyarrow.dataset.dataset(file).scanner().to_reader(), **writing)
    else:
        merge = DeltaTable("peer").merge(pyarrow.parquet.read_table(file), "t.id = s.id", "s", "t", **merging)
        counts = merge.when_matched_update_all().when_not_matched_insert_all().execute()
    print(json.dumps([[counts.get("num_target_rows_updated", 0) + counts.get("num_target_rows_inserted", 0)]]), flush=True)
os._exit(0)
