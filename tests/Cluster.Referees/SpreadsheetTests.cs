namespace Cluster.Referees;

/// <summary>Gnumeric opens the CSV files that pipelines write. The CLI and the dashboard escape cells by the same rule.</summary>
public sealed class SpreadsheetTests(RefereedCluster cluster) : IDisposable
{
    private static readonly string[] Texts = ["=1+1", "+49 30", "@home", "-2+3", "007", "89490200001234567890", "plain"];
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task EscapedText_StaysText_AndNumbersStayNumbers() =>
        Assert.Equal(Texts.Select(text => $"n -1 s {text}"), await OpenAsync(escapeFormulas: true));

    [Fact]
    public async Task PlainText_BecomesAFormula() => Assert.Equal("n -1 f =1+1", (await OpenAsync(escapeFormulas: false))[0]);

    /// <summary>Each row as the types and values of its cells: n is a number, s a string, f a formula.</summary>
    private async Task<List<string?>> OpenAsync(bool escapeFormulas)
    {
        var gnumeric = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "ssconvert")).FirstOrDefault(File.Exists);
        Assert.SkipWhen(gnumeric is null, "It needs Gnumeric's ssconvert on the PATH.");
        await File.WriteAllLinesAsync(_folder.File("texts.txt"), Texts, Token);
        await cluster.Client.Data.ReadText(_folder.File("texts.txt")).Select(text => new { Amount = -1, Note = text })
            .WriteCsvAsync(_folder.File("notes.csv"), escapeFormulas, Token);

        var rows = await Python.RunAsync(
            """
            import json, openpyxl, subprocess, sys
            subprocess.run(sys.argv[1:], check=True, stdout=sys.stderr)
            rows = openpyxl.load_workbook(sys.argv[3]).active.iter_rows(min_row=2)
            print(json.dumps([" ".join(f"{cell.data_type} {cell.value}" for cell in row) for row in rows]))
            """,
            gnumeric,
            _folder.File("notes.csv"),
            _folder.File("notes.xlsx"));
        return [.. rows.EnumerateArray().Select(row => row.GetString())];
    }
}
