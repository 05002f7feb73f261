namespace Cluster.PgWire;

/// <summary>The rows of one COPY FROM STDIN. They pass through temporary files, and one INSERT commits all of them.</summary>
internal sealed class CopyLoad(CopyCommand copy, List<Term> columns) : IDisposable
{
    private const long MaxBytes = 4L << 30;

    private readonly FileStream _received = Shared.ScratchFile.Create();

    /// <summary>Such columns need no check of their spelling, which costs DuckDB more than reading them.</summary>
    private bool[] _hasPlainNumbers = new bool[columns.Count];

    /// <summary>The rows as CSV, with every value in quotes.</summary>
    public FileStream Rows { get; } = Shared.ScratchFile.Create();

    public async Task AddAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        if (_received.Position + data.Length > MaxBytes)
            throw new PgException(SqlState.LimitExceeded, $"One COPY can take {MaxBytes >> 30} GiB. Divide the rows, or load a file.");

        await _received.WriteAsync(data, cancellationToken);
    }

    /// <summary>Fills <see cref="Rows"/>.</summary>
    public void Convert(CancellationToken cancellationToken)
    {
        _received.Position = 0;
        var rows = new CopyRows(copy, _received, columns.ConvertAll(column => column.Type!), Rows);
        try
        {
            rows.Convert(cancellationToken);
        }
        catch (PgException e)
        {
            throw new PgException(e.State, $"Row {rows.Number:N0} of the COPY cannot be read, so nothing was inserted. {e.Message}");
        }

        (Rows.Position, _hasPlainNumbers) = (0, rows.HasPlainNumbers);
    }

    /// <summary>Returns the statement that inserts the uploaded <see cref="Rows"/>.</summary>
    public string Insert(string path)
    {
        var values = columns.Select((column, i) => Casts.Assign(ValueOf(column, i), column));
        return $$"""
            INSERT INTO {{copy.Table}} {{Translator.NamesOf(columns)}} SELECT {{Term.List(values)}}
            FROM read_csv({{SqlText.Quoted(path)}}, auto_detect = false, header = false, delim = ',', quote = '"', escape = '"',
                new_line = '\n', allow_quoted_nulls = false, parallel = false, max_line_size = {{3 * CopyRows.MaxRowBytes}},
                columns = {line: 'VARCHAR'{{string.Concat(columns.Select((_, i) => $", c{i}: 'VARCHAR'"))}}})
            """;

        Term ValueOf(Term column, int i) => _hasPlainNumbers[i]
            ? new($"CAST(c{i} AS {column.Type!.DuckName})", column.Type)
            : Casts.Convert(new($"c{i}", PgType.Text), column.Type!);
    }

    public void Dispose()
    {
        _received.Dispose();
        Rows.Dispose();
    }
}
