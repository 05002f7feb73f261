using System.Text.Json;
using Cluster.Sql;

namespace Cluster.Referees;

/// <summary>deltalake, Polars and pyarrow read what SQL statements write.</summary>
public sealed class SqlWritingTests(RefereedCluster cluster)
{
    /// <summary>
    /// <c>check</c> compares a table version with the expected rows. It also filters by each value, to test the readers' file skipping.
    /// </summary>
    private const string Prelude = """
        import json, operator, os, sys, polars as pl, pyarrow as pa, pyarrow.compute as pc, pyarrow.parquet as pq
        from datetime import date, datetime, timezone
        from decimal import Decimal
        from deltalake import DeltaTable, write_deltalake
        os.chdir(sys.argv[1])
        def check(name, version, expected, filtered=()):
            path = os.path.abspath('tables/' + name)
            delta, scan = DeltaTable(path, version=version).to_pyarrow_dataset(), pl.scan_delta(path, version=version)
            frame = pl.from_arrow(expected)
            assert delta.to_table().sort_by('id').to_pylist() == expected.to_pylist(), (version, delta.to_table())
            assert scan.collect().sort('id').to_dicts() == frame.to_dicts(), (version, scan.collect())
            wrong, partitions = [], DeltaTable(path, version=version).metadata().partition_columns
            for column in filtered:
                tests = [(pc.field(column).is_null(), pl.col(column).is_null())] + [
                    (op(pc.field(column), value), op(pl.col(column), pl.lit(value.as_py(), frame.schema[column])))
                    for value in expected[column].drop_null().unique() for op in [operator.ge, operator.le]]
                for arrow, polars in tests:
                    if sorted(delta.to_table(['id'], filter=arrow)['id'].to_pylist()) != expected.filter(arrow)['id'].to_pylist():
                        wrong.append(f'deltalake {arrow}')
                    found = scan.filter(polars).select({'id', column}).collect()
                    # Polars lets a NULL partition pass comparisons, also in the tables that deltalake writes.
                    found = found.filter(polars) if column in partitions else found
                    if sorted(found['id']) != list(frame.filter(polars)['id']):
                        wrong.append(f'Polars {arrow}')
            assert not wrong, (version, wrong)
        """;

    [Fact]
    public async Task EveryVersion_WithAllTypes_IsReadWithFilters()
    {
        await PythonAsync("""
            times = [datetime(1969, 12, 31, 23, 59, 59, 999999), datetime(2026, 3, 29, 2, 30, 0, 1), datetime(2026, 3, 29, 2, 30, 0, 999)]
            def column(kind, *values): return pa.array([*values, None], kind)
            pq.write_table(pa.table({
                'id': [0, 1, 2, 3], 'flag': column(pa.bool_(), True, False, True), 'i8': column(pa.int8(), -128, 127, 0),
                'i16': column(pa.int16(), -32768, 1, 2), 'i32': column(pa.int32(), 2**31 - 1, 1, 2),
                'i64': column(pa.int64(), -2**63, 2**53 + 1, 2**63 - 1), 'f32': column(pa.float32(), 0.1, 0.7, -1e30),
                'f64': column(pa.float64(), 0.1 + 0.2, 5e-324, float('inf')),
                'small': column(pa.decimal128(3, 3), Decimal('-0.5'), Decimal('0.001'), Decimal('0.999')),
                'money': column(pa.decimal128(18, 2), Decimal('9999999999999999.99'), Decimal('1234567890123456.71'), Decimal('0.1')),
                'wide': column(pa.decimal128(38, 0), 2**64 + 1, -5, 10**38 - 1),
                'the text': column(pa.string(), '', 'z' * 300 + '"', 'é😀' * 100), 'bytes': column(pa.binary(), b'\0\xff', b'', b'a'),
                'day': column(pa.date32(), date(1, 1, 1), date(2026, 1, 2), date(9999, 12, 31)),
                'local': column(pa.timestamp('us'), *times), 'instant': column(pa.timestamp('us', 'UTC'), *times),
                'list': column(pa.list_(pa.int32()), [1, None], [], [2]),
                'map': column(pa.map_(pa.string(), pa.int64()), [('a', 1)], [], [('b', None)]),
                'struct': column(None, {'a b': 1, 'c': ['x']}, {'a b': None, 'c': None}, {'a b': 2, 'c': []}),
            }), 'sql_types.parquet')
            """);
        const string Source = "FROM 'store://main/sql_types.parquet'";

        // A file has no bounds at all if it has a struct, or a value such as those of the third row.
        const string Bounded = $"SELECT * EXCLUDE (\"struct\") {Source}";

        await ExecuteAsync(
            $"CREATE TABLE sql_types AS {Bounded} LIMIT 0", $"INSERT INTO sql_types {Bounded} WHERE id < 2",
            $"INSERT INTO sql_types {Bounded} WHERE id = 2", "INSERT INTO sql_types (id) VALUES (3)", "OPTIMIZE sql_types",
            $"CREATE OR REPLACE TABLE sql_types PARTITIONED BY (flag) AS SELECT * REPLACE (flag IS TRUE AS flag) {Source}");

        await PythonAsync("""
            rows = pq.read_table('sql_types.parquet')
            for version, count in enumerate([0, 2, 3, 4, 4]):
                check('sql_types', version, rows.drop_columns('struct')[:count], rows.column_names[:-3] if version == 3 else [])
            check('sql_types', 5, rows.set_column(1, 'flag', rows['flag'].fill_null(False)), ['flag', 'id'])
            assert pa.table(DeltaTable('tables/sql_types', version=1).get_add_actions(flatten=True))['max.id'].to_pylist() == [1]
            """);
    }

    [Fact]
    public async Task AwkwardPartitionValues_AreReadAsWritten()
    {
        await PythonAsync("""
            texts = ['NULL', None, 'a/b=c', '100%', '%20', ' a+b ', '..', 'É😀', 'a', 'A', '007', 'it\'s "x"\\\n', '*?[#:', 'é' * 20]
            pq.write_table(pa.table({'the key': texts, 'id': range(len(texts))}), 'sql_texts.parquet')
            time = datetime(2026, 3, 29, 2, 30, 0, 1)
            pq.write_table(pa.table({
                'id': [0, 1], 'n': [-2**63, None], 'day': [date(1, 1, 1), None], 'local': [time, None],
                'instant': [time.replace(tzinfo=timezone.utc), None], 'share': pa.array([Decimal('0.5'), None], pa.decimal128(2, 2)),
            }), 'sql_keys.parquet')
            """);

        await ExecuteAsync(
            "CREATE TABLE sql_texts PARTITIONED BY (\"the key\") AS FROM 'store://main/sql_texts.parquet'",
            "CREATE TABLE sql_keys PARTITIONED BY (share, n, day, local, instant) AS FROM 'store://main/sql_keys.parquet'");

        await PythonAsync("""
            for name in ['sql_texts', 'sql_keys']:
                rows = pq.read_table(name + '.parquet')
                check(name, 0, rows, [column for column in rows.column_names if column != 'id'])
            """);
    }

    [Fact]
    public async Task Statistics_OfSeveralRowGroups_BoundEveryValue()
    {
        await ExecuteAsync("""
            CREATE TABLE sql_groups AS
            SELECT n, n::INT AS i, n::DECIMAL(18, 2) AS money, n::DECIMAL(30, 2) AS wide, n / 7 AS f, (n / 7)::FLOAT AS g, n::VARCHAR AS s,
                if(n < 0, NULL, n) AS sparse, if(n < 0, NULL, 'é' || n) AS note,
                DATE '1970-01-01' + n::INT AS day, make_timestamp(n * 1000001) AS local, n < -140000 AS flag
            FROM range(-150000, 150000) t(n)
            """,
            "CREATE OR REPLACE TABLE sql_groups AS SELECT if(range = 1, 'NaN'::DOUBLE, 0) AS f FROM range(300000)",
            "CREATE OR REPLACE TABLE sql_groups AS SELECT if(range = 1, repeat('é', 300), 'a') AS s FROM range(300000)");

        await PythonAsync("""
            def add(version):
                [file] = pa.table(DeltaTable('tables/sql_groups', version=version).get_add_actions(flatten=True)).to_pylist()
                return file
            first = add(0)
            file = pq.ParquetFile('tables/sql_groups/' + first['path'])
            assert file.num_row_groups > 1
            rows = file.read()
            for name in rows.column_names[:-1]:
                assert first['min.' + name] <= pc.min(rows[name]).as_py() and first['max.' + name] >= pc.max(rows[name]).as_py(), name
                assert first['null_count.' + name] == rows[name].null_count, name
            assert add(1).get('max.f') is None
            assert (add(2).get('max.s') or 'ê') >= 'é' * 300
            """);
        var flags = await cluster.Client.Sql.QueryAsync<long>(
            $"SELECT count(*) FROM sql_groups AT (VERSION => 0) WHERE flag", TestContext.Current.CancellationToken);
        Assert.Equal([10_000], flags);
    }

    [Fact]
    public async Task TableOfDeltalake_TakesInsertAndOptimize_AndIsCopied()
    {
        await PythonAsync("""
            write_deltalake('tables/sql_theirs', pa.table({'id': [0], 'p': ['a b']}), partition_by=['p'])
            write_deltalake('tables/sql_theirs', pa.table({'id': [1], 'p': ['a b'], 'n': [2**62]}), mode='append', schema_mode='merge')
            """);

        await ExecuteAsync(
            "CREATE TABLE sql_theirs LOCATION 'store://main/tables/sql_theirs'", "INSERT INTO sql_theirs VALUES (2, 'a b', 1)",
            "OPTIMIZE sql_theirs", "VACUUM sql_theirs RETAIN 0 HOURS", "COPY sql_theirs TO 'store://main/sql_copy.csv.gz'",
            "COPY sql_theirs TO 'store://main/sql_copy.json' (ARRAY)",
            "COPY (SELECT sum(n) AS total FROM sql_theirs) TO 'store://main/sql_copy.parquet' (COMPRESSION zstd)");

        await PythonAsync("""
            import pyarrow.csv
            rows = pa.table({'id': [0, 1, 2], 'p': ['a b'] * 3, 'n': [None, 2**62, 1]})
            check('sql_theirs', 3, rows, ['p', 'n'])
            assert len(DeltaTable('tables/sql_theirs').file_uris()) == 1
            assert pyarrow.csv.read_csv('sql_copy.csv.gz').sort_by('id') == rows
            assert pa.Table.from_pylist(json.load(open('sql_copy.json'))).sort_by('id') == rows
            assert pq.read_table('sql_copy.parquet').to_pylist() == [{'total': 2**62 + 1}]
            """);
    }

    [Fact]
    public async Task DeclaredTypes_AreStringsForOthers_AndOutlastTheirAppend()
    {
        await ExecuteAsync(
            "CREATE TABLE sql_shifts (id BIGINT, starts TIME, badge UUID, doc JSON)",
            "INSERT INTO sql_shifts VALUES (1, '9:00', 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11', '[1]')");
        await PythonAsync("""
            rows = pa.table({'id': [1], 'starts': ['09:00:00'], 'badge': ['a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'], 'doc': ['[1]']})
            check('sql_shifts', 1, rows, rows.column_names)
            write_deltalake('tables/sql_shifts', rows.set_column(1, 'starts', pa.array(['8:00'])), mode='append')
            """);

        await ExecuteAsync("UPDATE sql_shifts SET id = 2 WHERE starts < '08:30'");

        await PythonAsync("""
            rows = pl.read_delta('tables/sql_shifts').sort('id')
            assert rows.select('id', 'starts').rows() == [(1, '09:00:00'), (2, '08:00:00')], rows
            """);
    }

    [Fact]
    public async Task TableAndFile_ThatPartsWrote_AreRead()
    {
        await ExecuteAsync("""
            COPY (SELECT range AS id, id % 3 AS p, sha256(id::VARCHAR) AS s FROM range(500000)) TO 'store://main/sql_parts.csv'
            """);
        const string Query = "SELECT *, [p, id] AS list FROM 'store://main/sql_parts.csv'";
        string[] statements =
        [
            $"CREATE TABLE sql_parts PARTITIONED BY (p) AS {Query}",
            $"COPY ({Query}) TO 'store://main/sql_parts.parquet' (ROW_GROUP_SIZE 10000)",
        ];

        foreach (var statement in statements)
        {
            var result = await cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), TestContext.Current.CancellationToken);
            Assert.True(result.Plan!.IsSplit, result.Plan.Reason);
        }

        await PythonAsync("""
            rows, table = pl.read_csv('sql_parts.csv').with_columns(list=pl.concat_list('p', 'id')), DeltaTable('tables/sql_parts')
            assert (table.version(), len(table.file_uris())) == (0, 6)
            assert pl.from_arrow(table.to_pyarrow_table()).sort('id').equals(rows)
            assert table.to_pyarrow_dataset().count_rows(filter=pc.field('id') >= 499990) == 10
            assert pl.from_arrow(pq.read_table('sql_parts.parquet')).equals(rows) and pl.read_parquet('sql_parts.parquet').equals(rows)
            assert pq.read_metadata('sql_parts.parquet').num_rows == 500000
            """);
    }

    // Exiting directly keeps the shutdown of the readers' native threads out of the test.
    private Task<JsonElement> PythonAsync(string script) => Python.RunAsync($"{Prelude}\n{script}\nos._exit(0)", cluster.StoreFolder);

    private async Task ExecuteAsync(params string[] statements)
    {
        foreach (var statement in statements)
            await cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), TestContext.Current.CancellationToken);
    }
}
