using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Data;
using Cluster.Learning;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Streams;

namespace Cluster.Tests.Formats;

/// <summary>
/// The rules of docs/data/file-rules.md as one table of cases for all readers: SQL, pipelines, streams and training. Each case is a file
/// with the columns <c>id</c> and <c>v</c>, or a folder of files given as <c>name: text</c>. Expected values have bars between them.
/// A workbook is given like CSV, with <c>~</c> between its sheets.
/// </summary>
[Collection(nameof(StreamSilos))]
public sealed class OneMeaningTests(StreamSilos cluster) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private interface IRow
    {
        int Id { get; }

        object? Value();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongestTheory]
    [InlineData("10||9|100", "id,v\n1,10\n2,-\n3,9\n4,100\n")]
    [InlineData("1.5||||||", "id,v\n1,1.5\n2,#DIV/0!\n3,?\n4,\\N\n5,n/a\n6,null\n7,#N/A\n")]
    [InlineData("0.12|0.075|0", "id,v\n1,12%\n2,7.5%\n3,0\n")]
    [InlineData("5|-1200.5|-3", "id,v\n1,$5\n2,\"-$1,200.50\"\n3,($3)\n")]
    [InlineData("1234.5|-5", "id;v\r\n1;1.234,50 €\r\n2;-5 €\r\n")]
    [InlineData("1.234|2.5", "id,v\n1,1.234\n2,2.500\n")]
    [InlineData("1234|2.5", "id;v\n1;1.234\n2;2,5\n")]
    [InlineData("1234|750", "id;v;other\n1;1.234;0,5\n2;750;1\n")]
    [InlineData("1|2", "Sales,,\n\nid,v,\n1,1,\n,,\n2,2,\n")]
    [InlineData("1|2", "id,v %,v\n1,50,1\n2,60,2\n")]
    [InlineData("10|20", "a.csv: id,v,name\n1,10,tea\n", "b.csv: name,v,id\njam,20,2\n")]
    [InlineData("1234.5|1234.5", "a.csv: id,v\n1,1234.5\n", "b.csv: id;v\r\n2;1.234,5\r\n")]
    [InlineData("1", "a.csv: id,v\n1,1\n", ".ipynb_checkpoints/a.csv: id,v\n1,1\n", "_temporary/b.csv: id,v\n2,2\n", "_SUCCESS: ")]
    [InlineData("2023|2024", "v=2023/a.csv: id,n\n1,NA\n", "v=2024/a.csv: id,n\n2,5\n")]
    [InlineData("1.5|", "a.jsonl: {\"id\":1,\"v\":1.5}\n{\"v\":null,\"id\":2}\n")]
    [InlineData("10|20", "name,id,v\nbolt,1,10\nnut,2,20\nTotal,,30\n")]
    [InlineData("10|20|5", "name,id,v\nbolt,1,10\nnut,2,20\nSubtotal,,30\npin,3,5\nGrand Total,,35\n")]
    [InlineData("10|7", "name,id,v\nBP,1,10\nTotal,2,7\n")]
    [InlineData("1|2", "id,v\n1,1\nid,v\n2,2\n")]
    [InlineData("1|2", "id , v\n 1 , 1\n 2 ,2 \n")]
    [InlineData("1|2", "id,v,other\n1,1,5\n2,2,pending\n")]
    [InlineData("1|2", "a.csv: id,v\n1,1\n", "b.csv: id,v,discount\n2,2,5\n")]
    [InlineData("10|20.5", "t.xlsx: name,id,v\nbolt,1,10\nnut,2,20.5\nTotal,,30.5")]
    [InlineData("1|2", "t.xlsx: ~id,v,other\n1,1,5\n2,2,#REF!")]
    [InlineData("5|10", "a.csv: id,v\n1,5\n", "b.xlsx: id,v\n2,10")]
    public Task Numbers_AreTheSame(string values, params string[] files) => AgreeAsync<NumberRow>(values, files);

    [LongTheory]
    [InlineData("2024-01-15 00:00||", "id,v\n1,2024-01-15\n2,-\n3,#N/A\n")]
    [InlineData("2024-02-01 00:00|2024-01-15 00:00", "id,v\n1,01/02/2024\n2,15/01/2024\n")]
    [InlineData("2024-01-02 15:04|2024-01-15 00:00", "id,v\n1,1/2/2024 3:04 PM\n2,1/15/2024\n")]
    [InlineData("2024-02-01 00:00|2024-04-03 00:00", "id;v\n1;01.02.2024\n2;03.04.2024\n")]
    [InlineData("2024-01-15 00:00", "id,v\n1,15 Jan 2024\n")]
    [InlineData("2024-06-01 08:00|2024-06-01 09:00", "id,v\n1,2024-06-01T10:00:00+02:00\n2,2024-06-01T09:00:00Z\n")]
    public Task Dates_AreTheSame(string values, params string[] files) => AgreeAsync<DateRow>(values, files);

    [LongTheory]
    [InlineData("'007'|'12'", "id,v\n1,007\n2,12\n")]
    [InlineData("'89490200001234567891'|'89490200001234567892'", "id,v\n1,89490200001234567891\n2,89490200001234567892\n")]
    [InlineData("'1,2'|'10,12'", "id,v\n1,\"1,2\"\n2,\"10,12\"\n")]
    [InlineData("'-'|'a \"b\"\nc'|", "id,v\n1,-\n2,\"a \"\"b\"\"\nc\"\n3,\n")]
    [InlineData("'192.168.100.200'|'192.168.100.201'", "id;v\n1;192.168.100.200\n2;192.168.100.201\n")]
    [InlineData("'Oslo'|'Oslo'|'Rome'", "id,v\n1,Oslo\n2,Oslo \n3, Rome\n")]
    [InlineData("'a 24\" screen'|'\"Great\" he said'", "id\tv\n1\ta 24\" screen\n2\t\"Great\" he said\n")]
    [InlineData("'NA'|'DE'|", "id,v\n1,NA\n2,DE\n3,\n")]
    [InlineData("'1.10'|'1.1'", "t.xlsx: id,v\n1,'1.10\n2,'1.1")]
    public Task Texts_AreTheSame(string values, params string[] files) => AgreeAsync<TextRow>(values, files);

    [LongTheory]
    [InlineData("id,v,name\n1,2,tea\n2,1,234,jam\n3,4,salt\n", 3)]
    [InlineData("id,v,name\n1,1,234,tea\n2,2,345,jam\n", 2)]
    [InlineData("id,v,name\n1,2,tea\n2,3,jam\nas of May\n", 4)]
    [InlineData("id;v\n1;750\n2;1.234\n3;2.500\n", 3)]
    [InlineData("id,v\n1,7\n2,\"1,234\"\n", 3)]
    [InlineData("id,v\n1,$5\n2,€5\n", 3)]
    [InlineData("id,v\n1,12%\n2,12\n", 3)]
    [InlineData("id,v\n1,1\n2,2\n3,about 3\n", 4)]
    [InlineData("id,v\n1,1\n2,#REF!\n3,3\n", 3)]
    [InlineData("id,v\n1,1\n2,2\n3\n", 4)]
    [InlineData("t.xlsx: id,v\n1,1\n2,#REF!", 3)]
    [InlineData("t.xlsx: id,v\n1,1\n2,=B2*2", 3)]
    public async Task File_WithoutOneMeaning_IsRefused(string text, int line) =>
        Assert.All(await ReadAsync<NumberRow>([text]), answer => AssertNames(answer.Error, line, answer));

    [LongFact]
    public async Task Dates_InAnUnknownOrder_AreRefused() =>
        Assert.All(await ReadAsync<DateRow>(["id,v\n1,01/02/2024\n2,03/04/2024\n"]), answer => AssertNames(answer.Error, 2, answer));

    // A stream waits for the rest of the value.
    [LongFact]
    public async Task Quote_ThatIsNotClosed_IsRefused() => Assert.All(
        await ReadAsync<TextRow>(["id,v\n1,ok\n2,\"big sale\n3,next\n"], withStream: false),
        answer => AssertNames(answer.Error, 3, answer));

    [LongFact]
    public async Task Quote_ThatSwallowsRows_IsRefused() => Assert.All(
        await ReadAsync<TextRow>(["id\tv\n1\t\"a\n2\tb\n3\tat 5\"\n"]), answer => AssertNames(answer.Error, 2, answer));

    [LongFact]
    public async Task Workbook_WithSeveralSheets_IsRefused() => Assert.All(
        await ReadAsync<NumberRow>(["t.xlsx: id,v\n1,10~id,v\n2,20"]), answer => Assert.Contains("several sheets", answer.Error));

    // Pipelines and streams find the header by the names of their properties.
    [LongFact]
    public async Task Title_ThatMayBeAHeader_IsRefused()
    {
        var path = _folder.Write("t.csv", "name,\nAda,Oslo\nBo,Rome\n");

        var fault = await Assert.ThrowsAsync<LearningFailedException>(() => cluster.Client.Learning.ReadAsync(path, null, Token));

        Assert.StartsWith($"Line 1 of {path} may be a title", fault.Message);
    }

    // A stream gets its types from its properties, as a pipeline does.
    [LongTheory]
    [InlineData("0.4", "0.4")]
    [InlineData("-", "")]
    [InlineData("\"1,000.5\"", "1000.5")]
    public async Task Value_AfterTheRowsThatShowTheType_KeepsItsMeaning(string last, string value)
    {
        var text = $"id,v\n{string.Concat(Enumerable.Range(1, 25_000).Select(id => $"{id},1\n"))}25001,{last}\n";

        Assert.All(await ReadAsync<NumberRow>([text], withStream: false), answer =>
            Assert.Equal((answer.Reader, value), (answer.Reader, answer.Error ?? answer.Values!.Split('|')[^1])));
    }

    private static void AssertNames(string? message, int line, Answer answer) => Assert.True(
        message is not null && (message.Contains("t.csv") || message.Contains("t.xlsx"))
            && message.Contains($"line {line}", StringComparison.OrdinalIgnoreCase),
        $"{answer}");

    private static byte[] Workbook(string text)
    {
        using var file = Workbooks.Workbook(Array.ConvertAll(text.Split('~'), sheet => string.Join('|', sheet.Split('\n').Select(Row))));
        return file.ToArray();

        static string Row(string line) => string.Concat(line.Split(',').Select(cell => cell switch
        {
            "" => "<c/>",
            ['#', ..] => $"<c t=\"e\"><v>{cell}</v></c>",
            ['=', .. var formula] => $"<c><f>{formula}</f></c>",
            [>= '0' and <= '9', ..] => $"<c><v>{cell}</v></c>",
            _ => $"<c t=\"inlineStr\"><is><t>{cell.TrimStart('\'')}</t></is></c>",
        }));
    }

    private static string Show(IEnumerable<object?> values) => string.Join('|', values.Select(value => value switch
    {
        null or double.NaN => "",
        string text => $"'{text}'",
        DateOnly day => Show([day.ToDateTime(default)]),
        DateTimeOffset time => Show([time.UtcDateTime]),
        DateTime time => time.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture),
        _ => Convert.ToDouble(value, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture),
    }));

    private static string Show<T>(IEnumerable<T> rows)
        where T : IRow => Show(rows.OrderBy(row => row.Id).Select(row => row.Value()));

    private static async Task<Answer> AnswerAsync(string reader, Task<string> reading)
    {
        try
        {
            return new Answer(reader, await reading, null);
        }
        catch (Exception e) when (e is SqlFailedException or JobFailedException or LearningFailedException)
        {
            return new Answer(reader, null, e.Message);
        }
    }

    private async Task AgreeAsync<T>(string values, string[] files)
        where T : IRow =>
        Assert.All(await ReadAsync<T>(files, values.Split('|').Length), answer => Assert.True(answer.Values == values, $"{answer}"));

    private Task<Answer[]> ReadAsync<T>(string[] files, int rows = 0, bool withStream = true)
        where T : IRow
    {
        var named = Array.ConvertAll(files, file => file.Contains(": ") ? file.Split(": ", 2) : ["t.csv", file]);
        foreach (var file in named)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(_folder.File($"in/{file[0]}"))!);
            var bytes = file[0].EndsWith(".xlsx") ? Workbook(file[1]) : Encoding.UTF8.GetBytes(file[1]);
            File.WriteAllBytes(_folder.File($"in/{file[0]}"), bytes);
        }

        var path = _folder.File(named.Length == 1 ? $"in/{named[0][0]}" : "in");
        return Task.WhenAll(
        [
            AnswerAsync("SQL", QueryAsync<T>(path)),
            AnswerAsync("pipeline", RunPipelineAsync<T>(path)),
            AnswerAsync("training", LoadAsync<T>(path)),
            .. withStream ? [StreamAsync<T>(path, rows > 0 ? rows : files[0].TrimEnd('\n').Count('\n'))] : Array.Empty<Task<Answer>>(),
        ]);
    }

    private async Task<string> QueryAsync<T>(string path)
    {
        // Sorting by a column is work that needs its meaning.
        var order = typeof(T) == typeof(TextRow) ? "id" : "id, v";
        var table = await cluster.Client.Sql.QueryAsync(SqlQuery.FromText($"SELECT v FROM '{path}' ORDER BY {order}"), Token);
        Assert.Empty(table.Warnings);
        return Show(table.Rows.Select(row => row[0]));
    }

    private async Task<string> RunPipelineAsync<T>(string path)
        where T : IRow
    {
        var data = path.EndsWith(".jsonl") ? cluster.Client.Data.ReadJson<T>(path) : cluster.Client.Data.ReadCsv<T>(path);
        var result = await data.WriteJsonAsync(_folder.File("out.jsonl"), Token);
        var lines = await File.ReadAllLinesAsync(_folder.File("out.jsonl"), Token);
        Assert.Empty(result.Warnings);
        return Show(lines.Select(line => JsonSerializer.Deserialize<T>(line, JsonSerializerOptions.Web)!));
    }

    // Returns the numbers that training receives, and the categories that they encode.
    private async Task<string> LoadAsync<T>(string path)
    {
        var table = await cluster.Client.Learning.ReadAsync(path, null, Token);
        var source = LearningServices.Packer.FromBytes<TableSource>(table.Selected.Source);
        var (id, v) = (source.IndexOf("id"), source.IndexOf("v"));
        if (typeof(T) != typeof(TextRow) && table.Schema.Find("v").Refusal is { } refusal)
            throw new LearningFailedException(refusal);

        var rows = Enumerable.Range(0, source.Parts.Length).Select(source.Load).SelectMany(columns => columns[id].Zip(columns[v]));
        var values = rows.OrderBy(row => row.First).Select(object? (row) => double.IsNaN(row.Second) ? null
            : source.Columns[v].Kind == SourceColumnKind.Category ? source.Columns[v].Categories[(int)row.Second]
            : typeof(T) == typeof(DateRow) ? DateTime.UnixEpoch.AddMinutes(Math.Round(row.Second * 24 * 60))
            : row.Second);
        return Show(values);
    }

    private async Task<Answer> StreamAsync<T>(string path, int rows)
        where T : IRow
    {
        var name = $"meaning_{Guid.NewGuid():N}";
        StreamSource<T> files = path.EndsWith(".jsonl") ? new JsonFiles<T>(path) : new CsvFiles<T>(path);
        var stream = await cluster.Streams.From(files).ToView(name).StartAsync(name, Token);
        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Token), now => now.Problem is not null || now.Events >= rows);
        await stream.StopAsync(Token);
        var values = status.Problem is null ? Show(await cluster.Streams.ReadViewAsync<T>(name, Token)) : null;
        await stream.ForgetAsync(Token);
        return new Answer("stream", values, status.Problem);
    }

    private sealed record Answer(string Reader, string? Values, string? Error);

    private sealed record NumberRow(int Id, double? V) : IRow
    {
        public object? Value() => V;
    }

    private sealed record DateRow(int Id, DateTime? V) : IRow
    {
        public object? Value() => V;
    }

    private sealed record TextRow(int Id, string? V) : IRow
    {
        public object? Value() => V;
    }
}
