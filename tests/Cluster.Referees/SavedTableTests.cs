using System.Globalization;
using Cluster.Data;
using Cluster.Learning;
using Cluster.Sql;

namespace Cluster.Referees;

/// <summary>Reads one small table in the formats of people, spreadsheets and Python, with SQL, a pipeline and training.</summary>
public sealed class SavedTableTests(RefereedCluster cluster, SavedTableTests.Files files) : IClassFixture<SavedTableTests.Files>
{
    private static readonly Sale[] Sales =
    [
        new("Köln", new DateOnly(2024, 1, 15), "01067", 1200, 0.125, 1234.5),
        new("Oslo", new DateOnly(2024, 2, 1), "20095", 7, 0.5, -20.25),
        new("São Paulo", new DateOnly(2024, 3, 31), "80331", null, 0.07, 99.5),
        new("Rome", new DateOnly(2024, 4, 2), "00100", 3, 1, 2500.75),
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The files that must parse to exactly this table.</summary>
    public static TheoryData<string> Same =>
    [
        "pandas.csv", "pandas-index.csv", "crlf-mark.csv", "cr.csv", "mixed-ends.csv", "blank-lines.csv", "quoted.csv", "spaces.csv",
        "tabs.tsv", "utf16.csv", "german.csv", "french.csv", "accounting.csv", "british.csv", "month-names.csv", "exponents.csv",
        "title.csv", "comments.csv", "two-headers.csv", "sep-line.csv", "padded.csv", "reversed.csv", "upper.CSV", "packed.csv.gz",
        "packed.csv.zst", "pandas.xlsx", "formatted.xlsx", "lines.jsonl", "array.json", "pandas.parquet", "parts", "hive",
        "far-style.xlsx",
    ];

    [Theory]
    [MemberData(nameof(Same))]
    public async Task Table_HoweverItIsSaved_HasTheSameValues(string name)
    {
        var path = files.Find(name);
        var data = cluster.Client.Data;

        var queried = await QueryAsync($"SELECT city, day::DATE, zip, units, share, amount FROM '{path}' ORDER BY 2");
        var read = name.Contains(".json") ? data.ReadJson<Sale>(path)
            : name.EndsWith(".parquet", StringComparison.Ordinal) ? data.ReadParquet<Sale>(path)
            : data.ReadCsv<Sale>(path);

        Assert.Equal(Sales, queried.Rows.Select(row => new Sale(
            (string)row[0]!, (DateOnly)row[1]!, (string)row[2]!, Number(row[3]), Number(row[4])!.Value, Number(row[5])!.Value)));
        Assert.Empty(queried.Warnings);
        Assert.Equal(Sales, (await read.ToListAsync(Token)).OrderBy(sale => sale.Day));
        Assert.Equal(await LearnAsync(files.Find("pandas.csv")), await LearnAsync(path));

        static double? Number(object? value) =>
            value is null or string ? (double?)value : Convert.ToDouble(value, CultureInfo.InvariantCulture);
    }

    [Theory]
    [InlineData("sheets.xlsx", "Choose among 'North', 'South'")]
    [InlineData("formulas.xlsx", "#UNCALCULATED!")]
    [InlineData("units-row.csv", "line 2")]
    [InlineData("fenced.csv", "Line 7")]
    [InlineData("windows.csv", "UTF-8")]
    [InlineData("far-corner.xlsx", "Delete the empty rows and columns")]
    [InlineData("cut.xlsx", "cannot be read as an Excel workbook")]
    public async Task Table_WithMoreThanItsRows_IsNotReadWithoutAWord(string name, string word)
    {
        var path = files.Find(name);
        using var output = new TemporaryFolder();

        string[] said =
        [
            await SaidAsync(async () => (await QueryAsync($"FROM '{path}' ORDER BY ALL")).Warnings),
            await SaidAsync(async () => (await cluster.Client.Data.ReadCsv<Sale>(path).WriteJsonAsync(output.File("out"), Token)).Warnings),
            await SaidAsync(async () => [$"{(await cluster.Client.Learning.ReadAsync(path, null, Token)).Schema}"]),
        ];

        Assert.All(said, text => Assert.Contains(word, text, StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task Sheet_ThatIsNamed_IsRead()
    {
        var path = files.Find("sheets.xlsx");

        var table = await cluster.Client.Learning.ReadAsync(path, new TableOptions { Sheet = "south" }, Token);

        Assert.Equal(2, table.Rows);
        Assert.DoesNotContain(table.Warnings, warning => warning.Contains("sheet"));
        Assert.Equal(Sales[..2], await cluster.Client.Data.ReadCsv<Sale>(path, new CsvOptions { Sheet = "South" }).ToListAsync(Token));
    }

    private static async Task<string> SaidAsync(Func<Task<IReadOnlyList<string>>> read)
    {
        try
        {
            return string.Join(' ', await read());
        }
        catch (Exception e) when (e is SqlFailedException or JobFailedException or LearningFailedException)
        {
            return e.Message;
        }
    }

    private Task<SqlTable> QueryAsync(string text) => cluster.Client.Sql.QueryAsync(SqlQuery.FromText(text), Token);

    // Every value in the table affects this model's predictions for other rows.
    private async Task<double[]> LearnAsync(string path)
    {
        var learning = cluster.Client.Learning;
        var ridge = new Pipeline(new SimpleImputer(), new OneHotEncoder(), new Ridge());
        var model = await ridge.FitAsync(await learning.ReadAsync(path, null, Token), "amount", null, Token);
        var values = await model.PredictValuesAsync(await learning.ReadAsync(files.Find("others.csv"), null, Token), Token);
        return [.. values.Select(value => Math.Round(value, 4))];
    }

    private sealed record Sale(string City, DateOnly Day, string Zip, double? Units, double Share, double Amount);

    /// <summary>The files, written once.</summary>
    public sealed class Files : IAsyncLifetime
    {
        private readonly TemporaryFolder _folder = new();

        public string Find(string name)
        {
            Python.SkipIfMissing();
            return _folder.File(name);
        }

        public async ValueTask InitializeAsync()
        {
            if (!Python.IsInstalled)
                return;
            var script = Path.Combine(Repository.Root, "tests", "Cluster.Referees", "saved_tables.py");
            await Python.RunAsync(await File.ReadAllTextAsync(script, Token), _folder.Path);
        }

        public ValueTask DisposeAsync()
        {
            _folder.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
