using System.Text;
using System.Text.Json;
using Cluster.Silo.Streams.Sql;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Streams;
using DuckDB.NET.Data;

namespace Cluster.Tests.Streams.Statements;

/// <summary>DuckDB must be able to read every record that passes the check.</summary>
public sealed class RecordCheckTests
{
    [LongTheory]
    [InlineData("BIGINT", "9223372036854775807|1.0|12e2|\"7\"|null|-0", "9223372036854775807|1|1200|7|NULL|0")]
    [InlineData("DECIMAL(38,10)", "1234567890123456789.0123456789|-0.05", "1234567890123456789.0123456789|-0.0500000000")]
    [InlineData("DOUBLE", "0.1|\"-Infinity\"|123456789012345680000|1E-3", "0.1|-inf|1.2345678901234568e+20|0.001")]
    [InlineData("VARCHAR", "1.10|{\"x\": 1}|\"\\ud83d\\ude00\"", "1.10|{\"x\": 1}|😀")]
    [InlineData("TIMESTAMP", "\"2024-01-01T10:00:00+02:00\"|\"2024-01-01T10:00:00.5Z\"", "2024-01-01 08:00:00|2024-01-01 10:00:00.5")]
    [InlineData("STRUCT(x INTEGER[])", "{\"X\":\n[1, null]}|{\"X\":\"other\",\"x\":[]}|{}", "{'x': [1, NULL]}|{'x': []}|{'x': NULL}")]
    [InlineData("VARCHAR", "\"null\"|null|\"\"|\"\\\",}\\\\\"|\"\\u0000\"", "null|NULL||\",}\\|\0")]
    [InlineData("FLOAT", "0.1|-0.0|\"NaN\"|16777216", "0.1|-0.0|nan|16777216.0")]
    [InlineData("BOOLEAN", "true|\"False\"", "true|false")]
    [InlineData("TIME", "\"01:02:03.1234567\"|\"1:02\"", "01:02:03.123456|01:02:00")]
    [InlineData("MAP(VARCHAR, BOOLEAN)", "{\"k\":true}", "{k=true}")]
    public void Value_ThatFits_ArrivesUnchanged(string type, string values, string expected)
    {
        SqlField[] columns = [new("a", type)];
        var events = values.Split('|').Select(value => new RecordCheck(columns).Parse(Record(value)));

        Assert.Equal(expected.Split('|'), Read(columns, events, "a"));
    }

    [LongTheory]
    [InlineData("BIGINT", "1.5|9223372036854775808|\"007\"|true|\"\"|[1]|1e-1|01|1,\"a\":2|1,\"\\u0061\":2|1}{|1,")]
    [InlineData("UTINYINT", "-1|256")]
    [InlineData("DECIMAL(4,2)", "1.005|100|1.0000000000000000000000000000000001")]
    [InlineData("DOUBLE", "9007199254740993|1e999|\"x\"")]
    [InlineData("BOOLEAN", "2|\"no\"")]
    [InlineData("VARCHAR", "\"\\ud800\"|\"\\x\"|\"\t\"")]
    [InlineData("JSON", "[\"\\ud800\"]")]
    [InlineData("DATE", "\"2024-01-01T10:00:00\"|\"2023-02-29\"|\"01/02/2024\"|20240101")]
    [InlineData("STRUCT(x INTEGER[])", "{\"x\":[0.5]}|{\"x\":1}|\"{}\"")]
    [InlineData("MAP(VARCHAR, BOOLEAN)", "{\"k\":true,\"k\":false}")]
    public void Value_ThatWouldChange_IsRefused(string type, string values) => Assert.All(
        values.Split('|'), value => Assert.Throws<JsonException>(() => new RecordCheck([new("a", type)]).Parse(Record(value))));

    [LongestFact]
    public void DamagedRecords_ThatPassAsPlain_ReadAsTheirRewrittenForm()
    {
        SqlField[] columns =
        [
            new("s", "VARCHAR"), new("n", "UTINYINT"), new("d", "DECIMAL(30,4)"), new("f", "DOUBLE"), new("t", "TIMESTAMP"),
            new("o", "STRUCT(l BIGINT[], b BOOLEAN, d DATE)"), new("u", "UUID"),
        ];
        var original = """{"s":"é\n\u00e9", "n": 25,"x":-1.5,"d":98765432109.8765,"f":0.25,"t":"2024-02-29T23:59:50.123456+00:00","""u8
            + """ "o":{"l":[1,null,922337203685477580],"b":true,"d":"2023-12-31"},"u":"0f8fad5b-d9cb-469f-a165-70867728950e"}"""u8;
        var letters = "01234567890123456789\"\\{}[],:.-+ eEdDnNsSZ\t\n"u8;
        var (check, random, plain) = (new RecordCheck(columns), new Random(31), new List<SqlEvent>());
        var type = FieldType.Of(columns);
        for (var i = 0; i < 30_000; i++)
        {
            var (at, from) = (random.Next(original.Length - 1), random.Next(letters.Length - 1));
            byte[] damaged = [.. original[..at], .. letters.Slice(from, random.Next(3)), .. original[(at + random.Next(3))..]];
            if (System.Text.Unicode.Utf8.IsValid(damaged) && PlainJson.Fits(damaged, type))
                plain.Add(new SqlEvent(damaged));
        }

        Assert.InRange(plain.Count, 5_000, 15_000);
        Assert.Equal(Read(columns, plain.Select(one => check.Rewrite(one.Json, null)), "record"), Read(columns, plain, "record"));
        Assert.Equal(plain.Count, Read(columns, plain, "(s, n, d, f, t, u)").Count);
    }

    private static byte[] Record(string value) => Encoding.UTF8.GetBytes($"{{\"a\":{value}}}");

    /// <summary>Also checks that the extracted columns match the values that DuckDB reads from the JSON.</summary>
    private static List<string> Read(SqlField[] columns, IEnumerable<SqlEvent> events, string value)
    {
        using var folder = new TemporaryFolder();
        var file = folder.Write("records", string.Concat(events.Select(one => Encoding.UTF8.GetString(one.Json.Span) + '\n')));

        // With one thread, the list has the order of the records.
        using var database = new DuckDBConnection("Data Source=:memory:;threads=1");
        database.Open();
        var values = Values($"FROM read_json('{file}', format = 'newline_delimited', records = true, "
            + $"columns = {new SqlSource(SqlSourceKind.Json, "") { Columns = columns }.ReadJsonColumns})");
        if (value != "record" && NamedColumns.Of(columns, value) is { } named)
        {
            using var cut = named.Cut(File.ReadAllBytes(file), values.Count);
            File.WriteAllBytes(folder.File("cut"), cut.Complete().Span);
            Assert.Equal(values, Values(named.Select(() => folder.File("cut"), values.Count)));
        }

        return values;

        List<string> Values(string rows)
        {
            using var command = database.CreateCommand();
            command.CommandText = $"SELECT list(coalesce({value}::VARCHAR, 'NULL')) FROM ({rows}) record";
            return (List<string>)command.ExecuteScalar()!;
        }
    }
}
