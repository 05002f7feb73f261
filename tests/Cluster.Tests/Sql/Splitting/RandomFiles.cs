using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using DuckDB.NET.Data;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Generates, from a seed, a table whose files vary as real ones do, and a query over it.</summary>
internal sealed class RandomFiles
{
    /// <summary>More rows than type detection samples.</summary>
    private const int PastTheSample = 21_000;

    private static readonly string[] Columns = ["id", "amount", "name", "day"];

    private readonly Random _random;
    private readonly string _format;
    private readonly string _dates;
    private int _id;

    private RandomFiles(int seed)
    {
        _random = new Random(seed);
        _format = Pick("csv", "csv", "csv", "jsonl", "jsonl", "parquet");
        _dates = Pick("yyyy-MM-dd", "yyyy-MM-dd", "dd-MM-yy", "dd/MM/yyyy");
    }

    /// <summary>Returns the query and a description of the files.</summary>
    public static (string Query, string Files) Write(int seed, string folder) => new RandomFiles(seed).Write(folder);

    private (string Query, string Files) Write(string folder)
    {
        var (count, isHive, usual) = (Pick(1, 1, 2, 3, 5), Maybe(3), Layout());
        var files = new List<(string Name, Form Form)>();
        for (var i = 0; i < count; i++)
        {
            var ending = _format != "parquet" && Maybe(12) ? $"{_format}.gz" : _format;
            var name = $"data/{(isHive ? $"year={Pick("2023", "2024", "2024", Maybe(4) ? "none" : "2025")}/" : "")}{i}.{ending}";
            var rows = Maybe(8) ? PastTheSample : Pick(0, 1, 2, 40, 40, 40, 300, 300);
            var late = rows == PastTheSample || Maybe(8) ? Pick("fraction", "text", "quotes", "field", "line end", "null", "date") : "";
            files.Add((name, (Maybe(2) ? usual : Layout()) with { Rows = rows, Late = late }));
            Write(Path.Combine(folder, name), files[^1].Form);
        }

        return (Query(From([.. files.Select(file => file.Name)]), isHive), string.Join("; ", files));
    }

    private Form Layout() => new(
        string.Join(' ', Maybe(2) ? Columns : Columns.OrderBy(_ => _random.Next()).Take(Maybe(6) ? 3 : 4)),
        Maybe(5) ? Pick(';', '\t') : ',',
        IsWindows: Maybe(3),
        Pick("none", "none", "all", "breaks"),
        Pick("", "", "", "", "", "mark", "title", "blank lines", "no last line end"));

    private string From(string[] files)
    {
        var names = files.Length == 1 && Maybe(2) ? $"'{files[0]}'" : $"'data/**/*.{_format}*'";
        var reader = _format == "jsonl" ? "read_json" : $"read_{_format}";
        var option = _format == "csv"
            ? Pick("union_by_name = true", "nullstr = 'n3'", "all_varchar = true", "delim = ','", "ignore_errors = true", "header = true")
            : Pick("union_by_name = true", "hive_partitioning = false");
        return Pick(
            "'data'",
            "'data'",
            files.Length == 1 ? names : $"'data/**/*.{_format}'",
            $"{reader}({names})",
            $"{reader}([{string.Join(", ", files.Reverse().Select(file => $"'{file}'"))}])",
            $"{reader}({names}, {option})");
    }

    private string Query(string from, bool isHive) => Pick(
        $"SELECT * FROM {from}",
        $"SELECT * FROM {from} WHERE {(isHive ? "year::VARCHAR = '2024'" : "id::VARCHAR LIKE '%1'")}",
        $"SELECT count(*) FROM {from}",
        $"SELECT count(name), sum(amount), max(day), max(name) FROM {from}",
        $"SELECT {(isHive ? "year" : "day")}, count(*), max(amount), min(id) FROM {from} GROUP BY 1",
        $"SELECT a.name, count(*), max(b.amount) FROM {from} a JOIN {from} b USING (id) GROUP BY 1");

    private void Write(string path, Form form)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var text = Text(form, isCsv: _format == "csv");
        if (_format == "parquet")
        {
            WriteParquet(path, form, text);
            return;
        }

        using var file = File.Create(path);
        using Stream bytes = path.EndsWith(".gz", StringComparison.Ordinal) ? new GZipStream(file, CompressionLevel.Fastest) : file;
        bytes.Write(Encoding.UTF8.GetBytes(text));
    }

    private static void WriteParquet(string path, Form form, string lines)
    {
        var source = Path.ChangeExtension(path, "source");
        File.WriteAllText(source, lines);
        var amount = form.Late switch { "fraction" => "DOUBLE", "text" => "VARCHAR", _ => "BIGINT" };
        var columns = form.Order.Split(' ')
            .Select(name => $"{name}: '{name switch { "id" => "BIGINT", "amount" => amount, _ => "VARCHAR" }}'");
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText =
            $"COPY (FROM read_json('{source}', columns = {{{string.Join(", ", columns)}}}, hive_partitioning = false)) TO '{path}'";
        command.ExecuteNonQuery();
        File.Delete(source);
    }

    private string Text(Form form, bool isCsv)
    {
        var (names, end) = (form.Order.Split(' '), form.IsWindows ? "\r\n" : "\n");
        var text = new StringBuilder();
        if (isCsv && (form.Rows > 0 || Maybe(2)))
        {
            text.Append(form.Extra switch { "mark" => "\uFEFF", "title" => $"Sales{end}{end}", "blank lines" => end + end, _ => "" });
            text.AppendJoin(form.Separator, names).Append(end);
        }

        for (var row = 0; row < form.Rows; row++)
        {
            var late = row >= form.Rows - 3 ? form.Late : "";
            var values = Row(form, late);
            var fields = late == "field" ? [.. names, "more"] : names;
            text.Append(isCsv
                ? string.Join(form.Separator, fields.Select(name => Field(values[name], form.Quotes == "all" || late == "quotes")))
                : $"{{{string.Join(",", fields.Select(name => $"\"{name}\":{JsonSerializer.Serialize(values[name])}"))}}}");
            text.Append(late == "line end" ? (form.IsWindows ? "\n" : "\r\n") : end);
            text.Append(form.Extra == "blank lines" && Maybe(9) ? end : "");
        }

        return form.Extra == "no last line end" ? text.ToString().TrimEnd('\r', '\n') : text.ToString();
    }

    private Dictionary<string, object?> Row(Form form, string late) => new()
    {
        ["id"] = ++_id,
        ["amount"] = late switch { "fraction" => 2.5, "text" => "many", "null" => null, _ => (object)_random.Next(1000) },
        ["name"] = late == "quotes" || (form.Quotes == "breaks" && Maybe(3)) ? "a,\n7,8,\"b\"\n" : $"n{_random.Next(9)}",
        ["day"] = new DateOnly(2024, 1, 1).AddDays(_random.Next(60))
            .ToString(late == "date" ? "MM/dd/yy" : _dates, CultureInfo.InvariantCulture),
        ["more"] = 1,
    };

    private static string Field(object? value, bool isQuoted)
    {
        var text = Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        return text.Length > 0 && (isQuoted || text.Contains('\n', StringComparison.Ordinal))
            ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : text;
    }

    private bool Maybe(int outOf) => _random.Next(outOf) == 0;

    private T Pick<T>(params T[] items) => items[_random.Next(items.Length)];

    /// <summary>A file's layout. <see cref="Late"/> names the change in its last rows.</summary>
    private sealed record Form(string Order, char Separator, bool IsWindows, string Quotes, string Extra, int Rows = 0, string Late = "");
}
