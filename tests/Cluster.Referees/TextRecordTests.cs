using System.Text.Json;

namespace Cluster.Referees;

/// <summary>Python and DuckDB read the CSV and JSON of pipelines, and pipelines read theirs.</summary>
public sealed class TextRecordTests(RefereedCluster cluster) : IDisposable
{
    private static readonly string?[] Names = [null, "", " pad ", "a,b", "say \"hi\"", "two\r\nlines", "NA", "=1+1", "a;b", "\u00E9", null];
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Csv_OfAPipeline_KeepsNullEmptyAndPaddingApart()
    {
        File.WriteAllText(_folder.File("in.json"), JsonSerializer.Serialize(Names.Select((name, id) => new Row(id, name))));
        var rows = cluster.Client.Data.ReadJson<Row>(_folder.File("in.json"));
        await rows.WriteCsvAsync(_folder.File("rows.csv"), Ended);
        await rows.WriteCsvAsync(_folder.File("escaped.csv"), escapeFormulas: true, Ended);
        await rows.WriteJsonAsync(_folder.File("rows.jsonl"), Ended);
        await rows.Select(row => new Lone(row.Name)).WriteCsvAsync(_folder.File("names.csv"), Ended);

        var read = await Python.RunAsync(
            """
            import csv, duckdb, json, os, sys
            import pyarrow.csv as arrow
            os.chdir(sys.argv[1])
            def duck(file): return [r[0] for r in duckdb.sql(f"SELECT Name FROM read_csv('{file}', allow_quoted_nulls=false)").fetchall()]
            nulls = arrow.ConvertOptions(strings_can_be_null=True, quoted_strings_can_be_null=False, null_values=[''])
            print(json.dumps({
                'duckdb': duck('rows.csv'),
                'one column': duck('names.csv'),
                'escaped': duck('escaped.csv'),
                'arrow': arrow.read_csv('rows.csv', None, arrow.ParseOptions(newlines_in_values=True), nulls)['Name'].to_pylist(),
                'csv': [row['Name'] for row in csv.DictReader(open('rows.csv', newline=''))],
                'json': [json.loads(line)['Name'] for line in open('rows.jsonl')],
            }))
            """,
            _folder.Path);

        Assert.All(["duckdb", "one column", "arrow", "json"], referee => Assert.Equal(Names, NamesOf(referee)));
        Assert.Equal(Names.Select(name => name ?? ""), NamesOf("csv"));
        Assert.Equal(Names.Select(name => name == "=1+1" ? "'=1+1" : name), NamesOf("escaped"));
        Assert.Equal(
            Names, (await cluster.Client.Data.ReadCsv<Lone>(_folder.File("names.csv")).ToListAsync(Ended)).Select(row => row.Name));

        string?[] NamesOf(string referee) => read.GetProperty(referee).Deserialize<string?[]>()!;
    }

    [Fact]
    public async Task Files_OfDuckDb_AreReadWithTheirPartitions()
    {
        File.WriteAllText(_folder.File("in.json"), JsonSerializer.Serialize(Names.Select((name, id) => new { row_id = id, name })));
        await Python.RunAsync(
            """
            import duckdb, os, sys
            os.chdir(sys.argv[1])
            duckdb.sql("CREATE TABLE t AS SELECT *, CASE WHEN row_id > 0 THEN 'a/b =' || row_id % 2 END AS part FROM 'in.json'")
            duckdb.sql("COPY t TO 'csv' (FORMAT csv, PARTITION_BY part, COMPRESSION zstd, FORCE_QUOTE *)")
            duckdb.sql("COPY t TO 'parquet' (FORMAT parquet, PARTITION_BY part, COMPRESSION lz4_raw)")
            duckdb.sql("COPY t TO 'array.json' (FORMAT json, ARRAY true)")
            """,
            _folder.Path);
        var data = cluster.Client.Data;
        var expected = Names.Select((name, id) => new Parted(id, name, id > 0 ? $"a/b ={id % 2}" : null));

        foreach (var rows in new[]
        {
            data.ReadCsv<Parted>(_folder.File("csv")),
            data.ReadParquet<Parted>(_folder.File("parquet")),
            data.ReadJson<Parted>(_folder.File("array.json")),
        })
        {
            Assert.Equal(expected, (await rows.ToListAsync(Ended)).OrderBy(row => row.RowId));
        }
    }

    /// <summary>Run it under TZ=Europe/Berlin, too.</summary>
    [Fact]
    public async Task Times_OfArrowAndDuckDb_DoNotDependOnTheSilosZone()
    {
        await Python.RunAsync(
            """
            import datetime, duckdb, os, sys
            import pyarrow as pa, pyarrow.parquet as pq
            os.chdir(sys.argv[1])
            at = datetime.datetime(2024, 6, 1, 8)
            for unit in ['ms', 'us', 'ns']:
                t = pa.table({'at': pa.array([at], pa.timestamp(unit)), 'zoned': pa.array([at], pa.timestamp(unit, 'Asia/Tokyo'))})
                pq.write_table(t, f'{unit}.parquet')
            pq.write_table(t, 'int96.parquet', use_deprecated_int96_timestamps=True)
            duckdb.sql("SET TimeZone = 'Asia/Tokyo'")
            for ending in ['csv', 'json', 'parquet']:
                duckdb.sql(f"COPY (FROM 'us.parquet') TO 'duckdb.{ending}'")
            """,
            _folder.Path);
        var data = cluster.Client.Data;

        var read = await data.ReadParquet<Moment>(_folder.File("*.parquet"))
            .Concat(data.ReadCsv<Moment>(_folder.File("*.csv")))
            .Concat(data.ReadJson<Moment>(_folder.File("*.json")))
            .ToListAsync(Ended);

        Assert.Equal(Enumerable.Repeat(new Moment(new DateTime(2024, 6, 1, 8, 0, 0), new DateTime(2024, 6, 1, 8, 0, 0)), 7), read);
        Assert.DoesNotContain(read, moment => moment.At.Kind != DateTimeKind.Unspecified || moment.Zoned.Kind == DateTimeKind.Local);
    }

    private sealed record Moment(DateTime At, DateTime Zoned);

    private sealed record Row(int Id, string? Name);

    private sealed record Lone(string? Name);

    private sealed record Parted(int RowId, string? Name, string? Part);
}
