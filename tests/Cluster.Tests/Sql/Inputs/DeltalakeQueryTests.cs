using Cluster.Silo.Tables;
using Cluster.Tests.Sql.Splitting;

namespace Cluster.Tests.Sql.Inputs;

/// <summary>Queries over tables that deltalake wrote, against one DuckDB over a Parquet file of the same rows without statistics.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class DeltalakeQueryTests(SplittingCluster cluster) : InputTests(cluster)
{
    private const string Script = """
        import datetime as dt, json, os, random, sys, pyarrow as pa, pyarrow.parquet as pq
        from decimal import Decimal
        from deltalake import DeltaTable, write_deltalake
        os.chdir(sys.argv[1])
        name, partitions, count = sys.argv[2], sys.argv[3].split(), int(sys.argv[4])
        random.seed(sys.argv[3])
        times = [dt.datetime(2026, 1, 1) + dt.timedelta(microseconds=n) for n in (-2 * 10**15 - 1, -1, 0, 1, 999, 1500, 86400 * 10**6)]
        columns = {
            'n': (pa.int64(), [-2**63 + 1, -1, 0, 7, 2**53, 2**53 + 1, 2**63 - 1]),
            'tiny': (pa.int8(), [-128, 0, 1, 127]),
            'key': (pa.string(), ['NULL', 'a b', 'a%20b', 'a/b=c', "it's", '[a]*', 'é', '007']),
            'Long text': (pa.string(), ['', 'A', 'a', 'x' * 80 + 'a', 'x' * 80 + 'b', '\uffee', '😀', '語' * 30, '語' * 30 + 'z']),
            'price': (pa.decimal128(9, 2), [Decimal(d) for d in ('0.00', '0.10', '0.11', '5.00', '1234567.89')]),
            'wide': (pa.decimal128(20, 2), [Decimal(d) for d in ('-0.01', '1234567890123456.77', '1234567890123456.78')]),
            'ratio': (pa.float64(), [-1.5, 0.1, 2.0]),
            'flag': (pa.bool_(), [False, True]),
            'day': (pa.date32(), [dt.date(1969, 12, 31), dt.date(2026, 1, 1), dt.date(2026, 1, 2)]),
            'utc': (pa.timestamp('us', 'UTC'), times),
            'wall': (pa.timestamp('us'), times),
            'added': (pa.int32(), [1, 2, 3]),
        }
        batches = []
        for i in range(10):
            rows = {'id': [2 * i, 2 * i + 1], 'nested': [{'x': [i]} | ({'y': 'new'} if i > 4 else {}), None]}
            rows |= {c: pa.array(random.choices(v + [None], k=2), t) for c, (t, v) in columns.items() if c != 'added' or i > 4}
            batches.append(pa.table(rows))
            write_deltalake(f'delta/{name}', batches[-1], mode='append', schema_mode='merge', partition_by=partitions or None)
            if i == 6: DeltaTable(f'delta/{name}').create_checkpoint()
        DeltaTable(f'delta/{name}').delete('id = 0')
        os.mkdir(name)
        whole = pa.Table.from_pylist([row for batch in batches for row in batch.to_pylist()][1:], batches[-1].schema)
        whole = whole.select([field.name for field in DeltaTable(f'delta/{name}').schema().fields])
        pq.write_table(whole, f'{name}/all.parquet', write_statistics=False)

        def literal(v):
            if isinstance(v, dt.date): return random.choice(['', '', 'DATE ', 'TIMESTAMP ', 'TIMESTAMPTZ ']) + f"'{v}'"
            return "'" + v.replace("'", "''") + "'" if isinstance(v, str) else str(v)
        def condition():
            if random.random() < 0.25:
                return f"{random.choice(['', '', 'NOT '])}({condition()} {random.choice(['AND', 'OR'])} {condition()})"
            c = random.choice(list(columns) + partitions)
            a, b = (literal(v) for v in random.choices(columns[c][1], k=2))
            op, c = random.choice(['=', '<>', '<', '<=', '>', '>=']), f'"{c}"'
            others = [f'{c} BETWEEN {a} AND {b}', f'{c} IN ({a}, {b})', f'{c} IS NULL', f'{c} IS NOT NULL']
            return random.choice([f'{c} {op} {a}', f'{a} {op} {c}', random.choice(others)])
        print(json.dumps([condition() for _ in range(count)]), flush=True)
        """;

    [LongestFact]
    public async Task LocalFolder_IsRead_UnlessItHasFilesOfEarlierVersions()
    {
        using var folder = new TemporaryFolder();
        await Python.RunAsync(
            """
            import sys, pyarrow as pa
            from deltalake import write_deltalake
            for mode in ['append', 'overwrite'] * 2:
                write_deltalake(f'{sys.argv[1]}/{mode}', pa.table({'n': [1], 'p': ['a b']}), mode=mode, partition_by=['p'])
            print('{}', flush=True)
            """,
            folder.Path);
        string[] forms = ["'@'", "'@/*/*.parquet'", "read_parquet('@')", "parquet_scan(['@/**/*.parquet'], hive_partitioning = true)"];

        foreach (var from in forms)
        {
            Assert.Equal(2, (await AskAsync(Query(from, "append"))).Rows.Count);
            await FailsAsync(Query(from, "overwrite"), "CREATE TABLE name LOCATION");
        }

        Assert.Equal(2, (await AskAsync(Query("parquet_file_metadata('@/*/*.parquet')", "overwrite"))).Rows.Count);
        Assert.Single((await AskAsync($"FROM '{Directory.GetFiles(folder.File("overwrite/p=a%20b"))[0]}'")).Rows);

        string Query(string from, string table) => $"FROM {from.Replace("@", folder.File(table), StringComparison.Ordinal)}";
    }

    [LongestFact]
    public async Task NaN_ThatTheBoundsOmit_IsTheGreatestValue()
    {
        await Python.RunAsync(
            """
            import sys, pyarrow as pa, pyarrow.parquet as pq
            from deltalake import write_deltalake
            rows = pa.table({'f': [1.0, 2.0, float('nan')]})
            write_deltalake(f'{sys.argv[1]}/nans', rows)
            pq.write_table(rows, f'{sys.argv[1]}/nans.parquet')
            print('{}', flush=True)
            """,
            Fixture.StoreFolder);
        await Services<TableCatalog>()[0].AttachAsync("nans", "store://main/nans", replace: false, "nans", Token);
        var path = Path.Combine(Fixture.StoreFolder, "nans");
        string[] tables =
        [
            "nans", $"'{path}.parquet'", $"'{path}' nans", $"'{path}/*.parquet' nans", $"read_parquet('{path}.parquet') nans",
            $"read_parquet('{path}.parquet', union_by_name = true) nans",
            "'store://main/nans.parquet'", "'store://main/nans*.parquet' nans",
        ];

        // random() keeps a query on one silo.
        foreach (var rows in tables.SelectMany(table => new[] { $"FROM {table} WHERE", $"FROM {table} WHERE random() < 2 AND" }))
        {
            Assert.Equal((rows, 1L), (rows, (long)(await AskAsync($"SELECT count(*) {rows} nans.f > 5")).Rows[0][0]!));
            Assert.Equal((rows, 2L), (rows, (long)(await AskAsync($"SELECT count(*) {rows} f < 5")).Rows[0][0]!));
        }

        Assert.Equal(double.NaN, (await AskAsync($"SELECT max(f) FROM '{path}.parquet'")).Rows[0][0]);
        Assert.Equal(8, (await FailsAsync($"SELECT g FROM '{path}.parquet'", "SELECT g FROM '")).Column);
    }

    [LongestTheory]
    [InlineData("")]
    [InlineData("key day flag tiny utc price")]
    public async Task RandomFilters_SkipFiles_AndLoseNoRow(string partitions)
    {
        var (name, count) = ($"t{Guid.NewGuid():N}", Environment.GetEnvironmentVariable("CLUSTER_FAULTS") == "full" ? 200 : 30);
        var conditions = await Python.RunAsync(Script, Fixture.StoreFolder, name, partitions, $"{count}");
        await Services<TableCatalog>()[0].AttachAsync(name, $"store://main/delta/{name}", replace: false, name, Token);
        var (comparison, skipping) = (new SplitAndWhole(Fixture, Fixture.StoreFolder), 0);

        await comparison.CompareAsync($"SELECT column_name, column_type FROM (DESCRIBE {name})");
        await comparison.CompareAsync($"SELECT COLUMNS(*)::VARCHAR FROM {name}");
        foreach (var condition in conditions.EnumerateArray())
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"{condition}");
            var plan = await comparison.CompareAsync($"SELECT id, key, nested.y FROM {name} WHERE {condition}");
            skipping += plan.Reason.Contains("Skipped 0 ", StringComparison.Ordinal) ? 0 : 1;
        }

        Assert.True(skipping > count / 3, $"Only {skipping} of {count} queries skipped a file.");
    }
}
