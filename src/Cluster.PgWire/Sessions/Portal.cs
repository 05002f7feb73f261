namespace Cluster.PgWire;

/// <summary>A statement with its bound parameters and its unread rows.</summary>
internal sealed class Portal(Statement statement, List<Parameter> parameters, Formats formats, int messageBytes)
{
    private ResultSet? _result;
    private IEnumerator<object?[]>? _rows;

    public Statement Statement => statement;

    public List<Parameter> Parameters => parameters;

    public Formats Formats => formats;

    /// <summary>The columns, once the query has run.</summary>
    public IReadOnlyList<PgColumn>? Columns { get; private set; }

    /// <summary>The command tag, once a statement without rows has run.</summary>
    public string? Tag { get; set; }

    public long Bytes => statement.Bytes + (4L * messageBytes) + (_result?.Bytes ?? 0);

    /// <summary>Takes the query's result.</summary>
    /// <param name="result">The result.</param>
    /// <param name="expected">The columns by which the client will decode it; null if the client is about to learn them.</param>
    public void Open(ResultSet result, IReadOnlyList<PgColumn>? expected)
    {
        formats.Check(result.Columns.Count);
        if (expected is not null && (expected.Count != result.Columns.Count || !Enumerable.Range(0, expected.Count).All(Fits)))
        {
            throw new PgException(
                SqlState.NotSupported,
                "The result's columns differ from those of the prepared statement. Prepare it again, or cast its columns.");
        }

        (_result, _rows, Columns) = (result, result.Rows.GetEnumerator(), expected ?? result.Columns);

        // An expression with a parameter is named after the value, and a NULL value can change its type.
        bool Fits(int i) =>
            (expected[i].Name == result.Columns[i].Name || (parameters.Count > 0 && IsExpression(expected[i].Name)))
            && (expected[i].Type == result.Columns[i].Type || result.Rows.All(row => row[i] is null));

        static bool IsExpression(string name) => name == "NULL" || name.AsSpan().ContainsAny("('$");
    }

    /// <summary>Writes the next row, or returns false and releases the result.</summary>
    public bool WriteRow(MessageWriter writer)
    {
        if (_rows?.MoveNext() != true)
        {
            (_result, _rows) = (null, null);
            return false;
        }

        writer.Begin('D').Int16(Columns!.Count);
        for (var i = 0; i < Columns.Count; i++)
            BinaryFormat.WriteValue(writer, _rows.Current[i], Columns[i].Type, formats.IsBinary(i));

        writer.End();
        return true;
    }
}

/// <summary>The format codes of parameters or columns: none for text, one for all, or one for each.</summary>
internal sealed class Formats(List<short> codes)
{
    public static readonly Formats Text = new([]);

    public bool IsBinary(int index) => codes.Count > 0 && codes[codes.Count == 1 ? 0 : index] == 1;

    public void Check(int count)
    {
        if ((codes.Count > 1 && codes.Count != count) || codes.Exists(code => code is not (0 or 1)))
            throw ByteReader.Malformed($"its format codes do not fit {count} values");
    }
}
