namespace Cluster.PgWire;

/// <summary>A statement with its bound parameters and its unread rows.</summary>
internal sealed class Portal(Statement statement, List<Parameter> parameters, Formats formats, int messageBytes)
{
    private IEnumerator<object?[]>? _rows;
    private bool _hasFailed;
    private bool _isAtEnd;
    private long _position;

    public Statement Statement => statement;

    public List<Parameter> Parameters => parameters;

    public Formats Formats => formats;

    /// <summary>The columns, once the query has run.</summary>
    public IReadOnlyList<PgColumn>? Columns { get; private set; }

    /// <summary>The command tag, once a statement without rows has run.</summary>
    public string? Tag { get; set; }

    /// <summary>Whether DECLARE has made it. It then keeps its result until it is closed.</summary>
    public bool IsCursor { get; init; }

    /// <summary>Whether it is a cursor that outlasts its transaction.</summary>
    public bool IsHeld { get; init; }

    /// <summary>Whether the transaction that made it has committed.</summary>
    public bool IsCommitted { get; set; }

    /// <summary>The result whose memory or file the portal owns.</summary>
    public ResultSet? Result { get; set; }

    public long Bytes => statement.Bytes + (4L * messageBytes) + (Result?.Bytes ?? 0);

    public static MessageWriter WriteValues(MessageWriter writer, object?[] row, IReadOnlyList<PgColumn> columns, Formats formats)
    {
        writer.Int16(columns.Count);
        for (var i = 0; i < columns.Count; i++)
            BinaryFormat.WriteValue(writer, row[i], columns[i].Type, formats.IsBinary(i));

        return writer;
    }

    /// <summary>Takes the query's result.</summary>
    /// <param name="result">The result.</param>
    /// <param name="expected">The columns by which the client will decode it; null if the client is about to learn them.</param>
    public void Open(ResultSet result, IReadOnlyList<PgColumn>? expected)
    {
        if (expected is not null && (expected.Count != result.Columns.Count || !Enumerable.Range(0, expected.Count).All(Fits)))
        {
            throw new PgException(
                SqlState.NotSupported,
                "The result's columns differ from those of the prepared statement. Prepare it again, or cast its columns.")
            {
                Routine = "RevalidateCachedQuery",
            };
        }

        formats.Check(result.Columns.Count);
        (_rows, Columns) = (result.Rows.GetEnumerator(), expected ?? result.Columns);

        // An expression with a parameter is named after the value, and a NULL value can change its type.
        bool Fits(int i) => HasSameName(i) && HasSameType(i);

        bool HasSameName(int i) => expected[i].Name == result.Columns[i].Name || (parameters.Count > 0 && IsExpression(expected[i].Name));

        bool HasSameType(int i) =>
            expected[i].Type == result.Columns[i].Type || (result.Content is not null && result.Rows.All(row => row[i] is null));

        static bool IsExpression(string name) => name == "NULL" || name.AsSpan().ContainsAny("('$");
    }

    /// <summary>Returns the next row, or null at the end.</summary>
    public object?[]? NextRow()
    {
        if (_hasFailed)
            throw new PgException(SqlState.UnknownPortal, "An earlier row of this cursor could not be read. Close it.");

        // An enumerator that has thrown looks like one at its end.
        _hasFailed = true;
        var hasRow = _rows?.MoveNext() == true;
        if (!hasRow && !IsCursor)
            Release();

        (_hasFailed, _position, _isAtEnd) = (false, _position + (hasRow ? 1 : 0), !hasRow);
        return hasRow ? _rows!.Current : null;
    }

    /// <summary>Moves a cursor before its first row, and returns the number of rows before the one that it was on.</summary>
    public long Rewind()
    {
        var result = IsCursor ? Result! : throw new PgException(SqlState.UnknownPortal, "Only a cursor can move back. Use DECLARE.");
        var passed = _isAtEnd ? _position : Math.Max(0, _position - 1);
        _rows?.Dispose();
        (_rows, _position, _isAtEnd) = (result.Rows.GetEnumerator(), 0, false);
        return passed;
    }

    public void Release()
    {
        _rows?.Dispose();
        Result?.Content?.Dispose();
        (Result, _rows) = (null, null);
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
