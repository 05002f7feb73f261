using System.Globalization;
using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams;
using Microsoft.CodeAnalysis;

namespace Cluster.Tests.Data;

/// <summary>A pipeline gives the result of LINQ to Objects, or says why not.</summary>
[Collection(nameof(DataCluster))]
public sealed class LinqRefereeTests(DataCluster cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static int Offset { get; set; } = 1;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Dataset<string> Lines => field ??= cluster.Data.ReadText(_folder.Write("lines.txt", string.Join('\n', Constructs.Lines)));

    public void Dispose() => _folder.Dispose();

    [LongestTheory]
    [InlineData(1, OptimizationLevel.Debug)]
    [InlineData(3, OptimizationLevel.Release)]
    public async Task Construct_EqualsLinq_OrIsRefusedBeforeAnyTask(short silos, OptimizationLevel level)
    {
        await using var own = silos == 1 ? await cluster.StartAsync(silos) : null;
        var data = own is null ? cluster.Data : new ClusterClient(own.Client).Data;
        Array.ForEach([.. Constructs.Lines.Chunk(2).Index()], part => _folder.Write($"{part.Index}.txt", string.Join('\n', part.Item)));
        var classes = Constructs.All.Select((construct, i) => $$"""
            public static class Case{{i}}
            {
                {{construct.Members}}
                public static async Task<string[]> Run(Dataset<string> lines, string[] array)
                {
                    {{construct.Setup}}
                    var found = string.Join("|", await lines{{construct.Query}}.ToListAsync());
                    return [string.Join("|", array{{construct.Query}}), found];
                }
            }
            """);
        using var program = new UserProgram(
            string.Concat(classes) + "static class Linq { public static int CountDistinct<T, V>(this IEnumerable<T> g, Func<T, V> f) => "
                + "g.Select(f).Distinct().Count(); }",
            level);

        await Assert.AllAsync(Constructs.All.Index(), async row =>
        {
            var running = program.Call<Task<string[]>>($"Case{row.Index}", "Run", data.ReadText(_folder.Path), Constructs.Lines);
            if (row.Item.Refusal is null)
            {
                Assert.Equal((await running)[0], (await running)[1]);
                return;
            }

            var error = await Assert.ThrowsAnyAsync<Exception>(() => running);
            Assert.Contains(row.Item.Refusal, error.Message);
            if (error is not ArgumentException)
                Assert.All((await data.ListAsync(1, Token))[0].Stages, stage => Assert.Equal(0, stage.Total));
        });
    }

    [LongestFact]
    public async Task Function_ThatThrows_NamesTheLineOfInput_ItsStackAndInnerExceptions()
    {
        using var program = new UserProgram("""
            public static class Log
            {
                public static Task<long> Count(Dataset<string> lines) => lines.Select(line => Parse(line)).CountAsync();
                static int Parse(string line) => line != "garbage" ? 1 : throw new FormatException("No number.", new Exception("Cause."));
            }
            """);
        var lines = Enumerable.Range(1, 300_000).Select(n => n == 250_008 ? "garbage" : "1234");
        var path = _folder.Write("access.log", string.Join('\n', lines));

        var error = await Assert.ThrowsAsync<JobFailedException>(
            () => program.Call<Task<long>>("Log", "Count", cluster.Data.ReadText(path)));

        Assert.Contains($"FormatException: No number. (while it mapped line 250,008 of {path})", error.Message);
        Assert.EndsWith("at Log.Parse in Program.cs:line 4\n   at Log.Count in Program.cs:line 3\n ---> Exception: Cause.", error.Message);
    }

    [LongestFact]
    public async Task Function_ThatThrowsForARecord_NamesItsPlace()
    {
        var (good, bad) = ("""{"Qty":1,"Price":1}""", """{"Qty":0,"Price":1}""");
        var parquet = _folder.File("lines.parquet");
        await Lines.Select(line => new Line(line == "3" ? 0 : 1, 1)).WriteParquetAsync(parquet, Token);

        await FailsAsync(cluster.Data.ReadParquet<Line>(parquet), "row 3 of");
        await FailsAsync(cluster.Data.ReadCsv<Line>(_folder.Write("a.csv", "Qty,Price\n1,1\n\n0,1\n1,1\n")), "line 4 of");
        await FailsAsync(cluster.Data.ReadJson<Line>(_folder.Write("a.jsonl", $"{good}\n{bad}")), "line 2 of");
        await FailsAsync(cluster.Data.ReadJson<Line>(_folder.Write("a.json", $"[\n{good},\n\n{bad}]")), "line 4 of");
        await FailsAsync(cluster.Data.ReadParquet<Line>(parquet).Distinct(), $"at {nameof(LinqRefereeTests)}.");

        static async Task FailsAsync(Dataset<Line> lines, string place) => Assert.Contains(
            place, (await Assert.ThrowsAsync<JobFailedException>(() => lines.Select(line => 1 / line.Qty).CountAsync(Token))).Message);
    }

    [LongFact]
    public async Task Group_AsText_Fails()
    {
        var texts = Lines.GroupBy(line => line.Length).Select(g => string.Join(",", g));

        var error = await Assert.ThrowsAsync<JobFailedException>(() => texts.ToListAsync(Token));

        Assert.Contains("A group is not a sequence", error.Message);
    }

    [LongFact]
    public async Task Writers_WriteComputedProperties_AndRefuseThoseThatDoNotFit()
    {
        var (lines, table) = (Lines.Take(1).Select(line => new Line(2, 3)), $"t{Guid.NewGuid():N}");

        await lines.WriteCsvAsync(_folder.File("lines.csv"), Token);
        await lines.WriteParquetAsync(_folder.File("lines.parquet"), Token);
        await lines.WriteTableAsync(table, cancellationToken: Token);
        await lines.Select(line => new { line.Qty, line.Price }).WriteTableAsync($"{table}_old", cancellationToken: Token);
        var appended = await lines.WriteTableAsync($"{table}_old", TableWriteMode.Append, cancellationToken: Token);

        Assert.Equal("Qty,Price,Total\n2,3,6\n", await File.ReadAllTextAsync(_folder.File("lines.csv"), Token));
        var unfit = lines.Select(line => new Sentence("a b"));
        Assert.Contains(
            "its computed property Words does not fit into a column",
            (await Assert.ThrowsAsync<ArgumentException>(() => unfit.WriteCsvAsync(_folder.File("unfit.csv"), Token))).Message);
        Assert.Equal([new Sum(6)], await cluster.Data.ReadParquet<Sum>(_folder.File("lines.parquet")).ToListAsync(Token));
        Assert.Equal([new Sum(6)], await cluster.Data.ReadTable<Sum>(table).ToListAsync(Token));
        Assert.Equal(1, appended.Total);
    }

    [LongTheory]
    [InlineData("de-DE", false)]
    [InlineData("tr-TR", false)]
    [InlineData("ru-RU", false)]
    [InlineData("th-TH", false)]
    [InlineData("en-US", true)]
    [InlineData("", true)]
    public async Task Functions_InEveryStage_HaveTheProgramsCulture(string name, bool isEdited)
    {
        var culture = new CultureInfo(name);
        if (isEdited)
        {
            (culture.NumberFormat.NumberDecimalSeparator, culture.NumberFormat.NumberGroupSeparator) = (",", "'");
            (culture.NumberFormat.NumberGroupSizes, culture.DateTimeFormat.ShortDatePattern) = ([2], "yy*MM");
            culture.DateTimeFormat.FirstDayOfWeek = DayOfWeek.Friday;
        }

        CultureInfo.CurrentCulture = culture;
        var (expected, path) = (Local("1,5"), _folder.File("local.json"));
        var rows = cluster.Data.ReadText(_folder.Write("amount.txt", "1,5"))
            .GroupBy(line => (line, Mapped: Local(line))).Select(g => new Stages(g.Key.line, g.Key.Mapped, Local(g.Key.line)));

        var result = await rows.WriteJsonAsync(path, Token);

        var written = JsonSerializer.Deserialize<Dictionary<string, string>>(await File.ReadAllTextAsync(path, Token))!;
        Assert.Equal(["1,5", expected, expected, expected], written.Values);
        Assert.Empty(result.Warnings);
        Assert.Equal([expected], PipelineTest.Run((EventStream<string> texts) => texts.Select(x => Local(x)), ["1,5"], 1));
        Assert.Equal(
            [expected], PipelineTest.Run((EventStream<string> texts) => texts.SelectAsync(x => Task.FromResult(Local(x))), ["1,5"], 1));
    }

    /// <summary>These cultures have other minus signs, calendars, separators or letters.</summary>
    [LongestTheory]
    [InlineData("sv-SE")]
    [InlineData("fa-IR")]
    [InlineData("tr-TR")]
    public async Task Files_UnderAnyCulture_AreReadAndWrittenAlike(string name)
    {
        const string Csv = "Id,Amount,Rate,Day,Time,Duration\n-7,-1234.50,-0.25,2024-03-04,2024-03-04T05:06:07.5,-1.02:03:04.5000000\n";
        var (json, parquet, csv) = (_folder.File("a.json"), _folder.File("a.parquet"), _folder.File("a.csv"));
        var table = $"t{Guid.NewGuid():N}";
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        var entries = cluster.Data.ReadCsv<Entry>(_folder.Write("in.csv", Csv));
        await entries.WriteCsvAsync(_folder.File("invariant.csv"), Token);
        CultureInfo.CurrentCulture = new(name);

        await entries.Where(_ => true).WriteJsonAsync(json, Token);
        await cluster.Data.ReadJson<Entry>(json).Where(_ => true).WriteCsvAsync(csv, Token);
        await entries.Select(entry => new Dated(entry.Id, entry.Amount, entry.Day)).WriteParquetAsync(parquet, Token);
        await cluster.Data.ReadParquet<Dated>(parquet).Where(_ => true)
            .WriteTableAsync(table, partitionBy: ["Id", "Day"], cancellationToken: Token);

        Assert.Equal(await File.ReadAllTextAsync(_folder.File("invariant.csv"), Token), await File.ReadAllTextAsync(csv, Token));
        Assert.Equal([new Dated(-7, -1234.5m, new(2024, 3, 4))], await cluster.Data.ReadTable<Dated>(table).ToListAsync(Token));
    }

    [LongFact]
    public void Stream_CountsDistinctValues_AlsoAsTheyAreRetracted_AndRefusesAggregate()
    {
        int[] numbers = [1, 1, 2, 2, 3, 4, 4, 4, 1];

        var sizes = PipelineTest.Run(
            events => events.CountByKey().GroupBy(count => count.Key % 2).Select(g => g.CountDistinct(count => count.Value)), numbers, 5);

        Assert.Equal(
            numbers.CountBy(n => n).GroupBy(count => count.Key % 2).Select(g => g.DistinctBy(count => count.Value).LongCount()), sizes);
        Assert.Throws<NotSupportedException>(
            () => PipelineTest.Run(events => events.GroupBy(n => n).Select(g => g.Aggregate((a, b) => a + b)), numbers, 1));
    }

    [LongFact]
    public void Plan_ThatReadsAnAssignableField_NamesOnlyItsOwnFields()
    {
        var plan = new PlanWriter().WriteFunctions((int n) => n + Offset);
        var foreign = plan.Statics![0] with { Declaring = new("System.Environment, System.Private.CoreLib", null, 0, null) };

        Assert.Contains("does not belong", StaticFields.Restore(plan with { Statics = [foreign] }, [GetType().Assembly]));
    }

    private static string Local(string number) => string.Format(
        null, "{0:N} {1:F} {1:d} {2} {3}", -1000 * decimal.Parse(number), DateTime.UnixEpoch, "i".ToUpper(),
        DateTimeFormatInfo.CurrentInfo.FirstDayOfWeek);

    private sealed record Stages(string Number, string Mapped, string Reduced)
    {
        public string Written => Local(Number);
    }

    private sealed record Entry(int Id, decimal Amount, double Rate, DateOnly Day, DateTime Time, TimeSpan Duration);

    private sealed record Dated(int Id, decimal Amount, DateOnly Day);

    private sealed record Line(int Qty, int Price)
    {
        public int Total => Qty * Price;

        [System.Text.Json.Serialization.JsonIgnore]
        public int[] Parts => [Qty, Price];
    }

    private sealed record Sentence(string Text)
    {
        public string[] Words => Text.Split(' ');
    }

    private sealed record Sum(double Total);
}
