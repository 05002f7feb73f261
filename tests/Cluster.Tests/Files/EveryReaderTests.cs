using System.Globalization;
using System.Text;
using Cluster.Data;
using Cluster.Graphs;
using Cluster.Sql;
using Cluster.Tests.Formats;

namespace Cluster.Tests.Files;

/// <summary>All readers turn bytes into text by one rule, in folders and in stores. Streams have their own tests.</summary>
[Collection(nameof(StoreSilos))]
public sealed class EveryReaderTests(StoreSilos silos)
{
    /// <summary>More than SQL samples.</summary>
    private const int Rows = 40_000;

    public static TheoryData<string, string> WithEncoding { get; } = new()
    {
        { "sql", "csv" }, { "sql", "jsonl" }, { "pipeline", "csv" }, { "pipeline", "jsonl" }, { "lines", "jsonl" }, { "words", "jsonl" },
        { "training", "csv" }, { "training", "jsonl" }, { "graph", "csv" },
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestTheory]
    [MemberData(nameof(WithEncoding))]
    [InlineData("bytes", "jsonl")]
    [InlineData("options", "csv")]
    [InlineData("options", "jsonl")]
    [InlineData("computed", "csv")]
    [InlineData("nested", "csv")]
    public async Task CompressedFile_ThatIsCutOffOrDamaged_IsRefused(string reader, string ending)
    {
        var text = Encoding.UTF8.GetBytes(TextOf(ending));
        var middle = Array.IndexOf(text, (byte)'\n', text.Length * 3 / 4) + 1;
        foreach (var (suffix, pack) in new (string, Func<byte[], byte[]>)[] { ("gz", Packed.Gzip), ("zst", Packed.Zstd) })
        {
            var (first, second) = (pack(text[..middle]), pack(text[middle..]));
            byte[] whole = [.. first, .. second];
            byte[] damaged = [.. whole];
            damaged[suffix == "gz" ? ^6 : ^2] ^= 0x55;

            foreach (var path in PathsOf(whole, $"{ending}.{suffix}", reader))
                Assert.Equal(Rows, await CountAsync(reader, path));

            foreach (var file in new[] { whole[..5], whole[..(first.Length + 5)], whole[..^(second.Length / 2)], whole[..^1], damaged })
            {
                foreach (var path in PathsOf(file, $"{ending}.{suffix}", reader))
                    Assert.Contains($"{path} is damaged, or was cut off", await ErrorAsync(reader, path));
            }
        }
    }

    [LongestTheory]
    [MemberData(nameof(WithEncoding))]
    public async Task Utf16_NeedsAMarkOrTheOption_AndAllOfItsCompressedFile(string reader, string ending)
    {
        var marked = Packed.Gzip(Encoding.Unicode.GetBytes("\uFEFF" + TextOf(ending)));
        foreach (var path in PathsOf(marked, $"{ending}.gz", reader))
            Assert.Equal(Rows, await CountAsync(reader, path, "windows-1252"));

        foreach (var path in PathsOf(marked[..(marked.Length / 2)], $"{ending}.gz", reader))
            Assert.Contains($"{path} is damaged, or was cut off", await ErrorAsync(reader, path));

        foreach (var path in PathsOf(Encoding.Unicode.GetBytes(TextOf(ending)), ending, reader))
        {
            Assert.Matches($@"Line \d+ of .*{Path.GetFileName(path)} is not utf-8 text", await ErrorAsync(reader, path));
            Assert.Equal(Rows, await CountAsync(reader, path, "utf-16"));
        }
    }

    [LongestTheory]
    [MemberData(nameof(WithEncoding))]
    public async Task Line_ThatIsNotUtf8_IsRefused_UntilTheEncodingIsSetOrLossy(string reader, string ending)
    {
        foreach (var row in new[] { 2, Rows - 2 })
        {
            foreach (var path in PathsOf(Encoding.Latin1.GetBytes(TextOf(ending, row)), ending, reader))
            {
                var line = row + (ending == "csv" ? 1 : 0);
                Assert.Contains($"Line {line} of {path} is not utf-8 text. Set the encoding option", await ErrorAsync(reader, path));
                Assert.Equal(Rows, await CountAsync(reader, path, "windows-1252"));
                Assert.Equal(Rows, await CountAsync(reader, path, "utf-8-lossy"));
            }
        }
    }

    [LongFact]
    public async Task ReadCsv_WithOptions_RefusesInvalidText_AndUtf16WithoutAMark()
    {
        foreach (var path in PathsOf(Encoding.Latin1.GetBytes(TextOf("csv", Rows - 2)), "csv", "options"))
            Assert.Contains($"Line {Rows - 1} of {path} is not utf-8 text", await ErrorAsync("options", path));

        foreach (var path in PathsOf(Encoding.Unicode.GetBytes(TextOf("csv")), "csv", "options"))
            Assert.Contains($"Line 1 of {path} is not utf-8 text", await ErrorAsync("options", path));
    }

    [LongestTheory]
    [InlineData("*/?.csv", "4 8")]
    [InlineData("**/[ab].csv", "1 2 4")]
    [InlineData("[0-9a-f].csv", "1 2")]
    [InlineData("[!a].csv", "2")]
    [InlineData("report [final].csv", "16")]
    [InlineData("report [final]*.csv", "16")]
    [InlineData("[old]/*.csv", "8")]
    [InlineData("[[]old]/[c].csv", "8")]
    public async Task Glob_MeansTheSameFiles_InPipelinesAndSql(string glob, string expected)
    {
        string[] names = ["a.csv", "b.csv", "x/a.csv", "[old]/c.csv", "report [final].csv"];
        foreach (var (index, name) in names.Index())
            silos.Folder.Write($"globs/{name}", $"id,name\n{1 << index},x\n");

        foreach (var path in new[] { silos.Folder.File($"globs/{glob}"), $"store://main/globs/{glob}" })
        {
            var rows = await silos.Client.Data.ReadCsv<Row>(path).ToListAsync(Token);
            var table = await silos.Client.Sql.QueryAsync(SqlQuery.FromText($"SELECT id FROM '{path}' ORDER BY id"), Token);

            Assert.Equal(expected, string.Join(' ', rows.Select(row => row.Id).Order()));
            Assert.Equal(expected, string.Join(' ', table.Rows.Select(row => row[0])));
        }
    }

    [LongFact]
    public async Task File_WhoseNameMatchesAnother_IsNeverMistakenForIt()
    {
        var path = silos.Folder.Write("twins/b [1].csv", "id,name\n1,x\n");
        silos.Folder.Write("twins/b 1.csv", "id,name\n2,x\n3,x\n");

        Assert.Equal(1, await CountAsync("pipeline", path));
        Assert.Equal(1, await CountAsync("sql", "store://main/twins/b [1].csv"));
        Assert.Contains("Rename it", await ErrorAsync("sql", path));
        Assert.Contains("Rename it", await ErrorAsync("sql", silos.Folder.File("twins")));
    }

    private static string TextOf(string ending, int rowWithUmlaut = 0) => (ending == "csv" ? "id,name\n" : "") + string.Concat(
        from id in Enumerable.Range(1, Rows)
        let name = id == rowWithUmlaut ? "Köln" : $"n{id % 7}"
        select ending == "csv" ? $"{id},{name}\n" : $"{{\"id\":{id},\"name\":\"{name}\"}}\n");

    /// <summary>Writes a file, and returns the paths by which the reader can reach it.</summary>
    private string[] PathsOf(byte[] content, string ending, string reader)
    {
        var key = $"readers/{Guid.NewGuid():N}.{ending}";
        File.WriteAllBytes(silos.Folder.Write(key), content);
        return reader is "computed" or "nested" ? [silos.Folder.File(key)] : [silos.Folder.File(key), $"store://main/{key}"];
    }

    private async Task<string> ErrorAsync(string reader, string path) =>
        (await Assert.ThrowsAnyAsync<ClusterException>(() => CountAsync(reader, path))).Message;

    private async Task<long> CountAsync(string reader, string path, string? encoding = null)
    {
        var (client, isCsv) = (silos.Client, path.Contains(".csv", StringComparison.Ordinal));
        var function = isCsv ? "read_csv" : "read_json";
        switch (reader)
        {
            case "pipeline":
                var csv = new CsvOptions { Encoding = encoding };
                return await (isCsv ? client.Data.ReadCsv<Row>(path, csv) : client.Data.ReadJson<Row>(path, encoding)).CountAsync(Token);
            case "lines":
                return await client.Data.ReadText(path, encoding).CountAsync(Token);
            case "words" or "bytes":
                var words = reader == "words" ? WordDefinition.Unicode : WordDefinition.Ascii;
                var options = new WordCountOptions { Paths = [path], Encoding = encoding, Words = words, SplitBytes = 100_000 };
                return (await client.Data.WordCountAsync(options, cancellationToken: Token)).Total;
            case "training":
                return (await client.Learning.ReadAsync(path, new() { Encoding = encoding }, Token)).Rows;
            case "graph":
                var edges = new GraphOptions { From = "id", To = "name", Format = new() { Encoding = encoding } };
                await using (var graph = await client.Graphs.ReadAsync(path, edges, Token))
                    return graph.Edges;
            default:
                var rows = reader switch
                {
                    "options" => $"{function}('{path}', sample_size = 100)",
                    "computed" => $"{function}('{path[..3]}' || '{path[3..]}')",
                    "nested" => $"query('FROM {function}(''{path}'', columns = {{id: ''INT'', name: ''TEXT''}})')",
                    _ => encoding is null ? $"'{path}'" : $"{function}('{path}', encoding = '{encoding}')",
                };
                var table = await client.Sql.QueryAsync(SqlQuery.FromText($"SELECT count(*), max(name) FROM {rows}"), Token);
                return Convert.ToInt64(table.Rows[0][0], CultureInfo.InvariantCulture);
        }
    }

    public sealed record Row(int Id, string Name);
}
