namespace Cluster.PgWire;

/// <summary>COPY ... TO STDOUT or FROM STDIN.</summary>
internal sealed class CopyCommand
{
    public static ReadOnlySpan<byte> Signature => [(byte)'P', (byte)'G', (byte)'C', (byte)'O', (byte)'P', (byte)'Y', 10, 255, 13, 10, 0];

    /// <summary>The table, in quotes; null for a query.</summary>
    public string? Table { get; private init; }

    public List<string> Columns { get; private init; } = [];

    /// <summary>The query for the rows that go to the client; null for FROM STDIN.</summary>
    public Statement? Query { get; private set; }

    public bool IsBinary => Options.GetValueOrDefault("format") == "binary";

    public bool IsCsv { get; private set; }

    public bool HasHeader => Options.GetValueOrDefault("header") is "true" or "on" or "1";

    public char Delimiter { get; private set; }

    public string Null { get; private set; } = "";

    private Dictionary<string, string> Options { get; } = [];

    /// <summary>Returns null for another statement, such as COPY to a file.</summary>
    public static CopyCommand? Parse(Statement statement)
    {
        if (statement.Keyword != "copy" || !Tokens.Of(statement.Text).Zip(Tokens.Of(statement.Text).Skip(1))
            .Any(pair => (pair.First.Text, pair.Second.Text) is ("from", "stdin") or ("to", "stdout")))
        {
            return null;
        }

        var reader = new DialectReader(statement.Text) { Position = 1 };
        var query = reader.Next == "(" ? reader.InParentheses(() => reader.SkipTo()) : null;
        var copy = query is null ? new CopyCommand { Table = SqlText.Identifier(reader.TableName()), Columns = reader.Names() } : new();
        if (query is not null || !reader.Take("from", "stdin"))
        {
            reader.Expect("to", "stdout");
            copy.Query = statement.Part(
                query ?? $"SELECT {string.Join(", ", copy.Columns.Select(SqlText.Identifier).DefaultIfEmpty("*"))} FROM {copy.Table}");
        }

        _ = reader.Take("with");
        for (var end = reader.Take("(") ? ")" : ""; !reader.Take(end); reader.Take(","))
            copy.ReadOption(reader);

        copy.IsCsv = copy.Options.GetValueOrDefault("format") == "csv";
        copy.Delimiter = copy.Options.GetValueOrDefault("delimiter", copy.IsCsv ? "," : "\t")[0];
        copy.Null = copy.Options.GetValueOrDefault("null", copy.IsCsv ? "" : @"\N");
        return reader.Next is "" ? copy : throw reader.Unexpected();
    }

    /// <summary>Sends CopyInResponse or CopyOutResponse.</summary>
    public void Begin(MessageWriter writer, int columns)
    {
        writer.Begin(Query is null ? 'G' : 'H').Byte(IsBinary ? 1 : 0).Int16(columns);
        for (var i = 0; i < columns; i++)
            writer.Int16(IsBinary ? 1 : 0);

        writer.End();
    }

    /// <summary>Formats a row of the text or CSV format.</summary>
    public string Line(IEnumerable<string?> fields) => string.Join(Delimiter, fields.Select(Field)) + "\n";

    private string Field(string? text) => text is null ? Null : IsCsv ? CsvField(text) : TextField(text);

    private string CsvField(string text)
    {
        var needsQuotes = text == Null || text == @"\." || text.AsSpan().ContainsAny([Delimiter, '"', '\r', '\n']);
        return needsQuotes ? SqlText.Identifier(text) : text;
    }

    private string TextField(string text)
    {
        var needsEscapes = text.AsSpan().ContainsAny(Delimiter, '\\') || text.AsSpan().ContainsAnyInRange('\b', '\r');
        return needsEscapes ? string.Concat(text.Select(Escaped)) : text;
    }

    private string Escaped(char letter) => letter is >= '\b' and <= '\r' ? $@"\{"btnvfr"[letter - '\b']}"
        : letter == Delimiter || letter == '\\' ? $@"\{letter}"
        : $"{letter}";

    private void ReadOption(DialectReader reader)
    {
        var name = reader.Next is "csv" or "binary" ? "format" : reader.Name();
        _ = reader.Take("as");
        var value = DialectReader.IsString(reader.Next) ? reader.String()
            : name == "format" ? reader.Name()
            : reader.TakeAny("true", "false", "on", "off", "0", "1") ?? (name == "header" ? "true" : null);
        var isKnown = (name, value?.ToLowerInvariant()) is ("format", "text" or "csv" or "binary") or ("null", not null)
            or ("header", "true" or "false" or "on" or "off" or "0" or "1") or ("encoding", "utf8" or "utf-8")
            or ("quote" or "escape", "\"")
            || (name == "delimiter" && value is [< '\x7f' and not ('\\' or '"' or '.' or '\r' or '\n') and var one]
                && !char.IsLetterOrDigit(one));
        if (!isKnown || !Options.TryAdd(name, name == "null" ? value! : value!.ToLowerInvariant()))
        {
            throw new PgException(
                SqlState.NotSupported,
                $"The option {name} {value} is repeated or not supported. COPY takes FORMAT, HEADER, DELIMITER and NULL.");
        }
    }
}
