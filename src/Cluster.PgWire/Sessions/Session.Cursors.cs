namespace Cluster.PgWire;

/// <summary>DECLARE, FETCH and MOVE. A cursor is a named portal, and moves only forward or back to its start.</summary>
internal sealed partial class Session
{
    private async Task<string> DeclareAsync(Portal portal, CancellationToken cancellationToken)
    {
        var reader = new DialectReader(portal.Statement.Text) { Position = 1 };
        var (name, _, _) = (reader.Name(), reader.Take("insensitive"), reader.Take("no", "scroll"));
        if (!reader.Take("cursor"))
            throw new PgException(SqlState.NotSupported, "Use DECLARE name CURSOR FOR query. BINARY and SCROLL are not supported.");

        var isHeld = !reader.Take("without", "hold") && reader.Take("with", "hold");
        reader.Expect("for");
        if (!isHeld && !_commands.IsInBlock)
            throw new PgException(SqlState.NoTransaction, "A cursor needs a transaction block. Send BEGIN, or declare it WITH HOLD.");

        var query = portal.Statement.Part(portal.Statement.Text[reader.Index..]);
        var cursor = new Portal(query, portal.Parameters, Formats.Text, 0) { IsCursor = true, IsHeld = isHeld };
        _prepared.Add(name, cursor);
        try
        {
            cursor.Open(await RunQueryAsync(query, cursor, cancellationToken), null);
            return "DECLARE CURSOR";
        }
        catch (PgException)
        {
            _prepared.Portals.Remove(name);
            throw;
        }
    }

    /// <summary>Returns the number of rows that the cursor has passed. postgres_fdw rewinds a cursor to scan a table again.</summary>
    private long Move(Statement statement)
    {
        var reader = new DialectReader(statement.Text) { Position = 1 };
        return reader.Take("backward", "all") && reader.TakeAny("from", "in") is not null && reader.Peek(1) is ""
            ? _prepared.FindPortal(reader.Name()).Rewind()
            : Fetch(statement).Rows.Count();
    }

    /// <summary>Returns the rows of FETCH or MOVE, which advance the cursor as they are read.</summary>
    private ResultSet Fetch(Statement statement)
    {
        var reader = new DialectReader(statement.Text) { Position = 1 };
        _ = reader.TakeAny("forward", "next");
        var count = reader.Take("all") ? int.MaxValue : reader.SeesNumber ? reader.Integer() : 1;
        _ = reader.TakeAny("from", "in");
        if (count == 0 || reader.Peek(1) is not "")
            throw new PgException(SqlState.NotSupported, "A cursor only moves forward. Give NEXT, ALL or a positive number of rows.");

        var name = reader.Name();
        var cursor = _prepared.FindPortal(name);
        return cursor is { Columns: { } columns, Statement.Keyword: not "fetch" }
            ? new(columns, Rows())
            : throw new PgException(SqlState.UnknownPortal, $"The portal \"{name}\" is not a cursor.");

        IEnumerable<object?[]> Rows()
        {
            // Looking the cursor up again fails if it was closed meanwhile.
            for (var left = count; left > 0 && _prepared.FindPortal(name) == cursor && cursor.NextRow() is { } row; left--)
                yield return row;
        }
    }
}
