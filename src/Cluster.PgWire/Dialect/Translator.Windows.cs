namespace Cluster.PgWire;

/// <summary>OVER and WINDOW. The definition of a named window is read again at each use.</summary>
internal sealed partial class Translator
{
    private static PgException WrongWindow(string message) => new(SqlState.WrongWindow, message);

    /// <summary>Notes the places of the windows that the rest of a SELECT defines.</summary>
    private void FindWindows() => ReadAt(_reader.Position, () =>
    {
        _reader.SkipTo("window", "union", "intersect", "except");
        return WindowClause(name => _scope.Windows.TryAdd(name, _reader.Position)
            ? _reader.InParentheses(() => _reader.SkipTo())
            : throw WrongWindow($"Two windows are called {name}."));
    });

    private List<T> WindowClause<T>(Func<string, T> define) => !_reader.Take("window") ? [] : _reader.List(() =>
        _reader.Name() is var name && _reader.Take("as") ? define(name) : throw _reader.Unexpected());

    private string Over()
    {
        var window = _reader.Next == "(" ? WindowDefinition(int.MaxValue) : NamedWindow(before: int.MaxValue);
        return $" OVER ({window.Partition}{window.Order}{window.Frame})";
    }

    private Window NamedWindow(int before) =>
        _reader.Name() is var name && _scope.Windows.TryGetValue(name, out var at) && at < before
            ? Nested(() => ReadAt(at, () => WindowDefinition(at)))
            : throw new PgException(SqlState.UnknownObject, $"The window {name} does not exist.");

    private Window WindowDefinition(int start) => _reader.InParentheses(() =>
    {
        var hasBase = _reader.SeesName && _reader.Next is not ("partition" or "rows" or "range" or "groups");
        var window = hasBase ? NamedWindow(start)
            : new(_reader.Take("partition", "by") ? $"PARTITION BY {string.Join(", ", _reader.List(Key))}" : "", "", null, "");
        if (window.Frame is not "" || (window.Order is not "" && _reader.Next == "order"))
            throw WrongWindow("A window cannot extend one that has a frame, or replace its ORDER BY.");

        var key = window.Key;
        var order = window.Order + OrderBy(() => Keys.Sorted(key = KeyValue()).Sql);
        return new Window(window.Partition, order, key, Frame(_reader.Next == "range" ? key : null));
    });

    private string Frame(Term? rangeKey)
    {
        var frame = "";
        while (_reader.Next != ")")
        {
            frame += " " + (_reader.TakeAny(
                "rows", "range", "groups", "between", "and", "unbounded", "preceding", "following", "current", "row")
                ?? Offset(Expression(Rank.And), rangeKey?.TypeName));
        }

        return frame;
    }

    /// <summary>Frames must move forward, but a month before March 31 at 1:00 is earlier than a month before March 30 at 2:00.</summary>
    private static string Offset(Term offset, string? keyType)
    {
        if (keyType is "time" or "interval")
            throw Refusal($"RANGE with an offset over the type {keyType}");

        if (keyType is not ("date" or "timestamp" or "timestamptz"))
            return Casts.Implicit(offset, PgType.Int8).Sql;

        offset = Casts.Implicit(offset, PgType.Named("interval")!);
        var text = offset.IsNull ? "" : offset.Constant("RANGE").ToLowerInvariant();
        var hasMonths = text.Contains("mon", StringComparison.Ordinal) || text.Contains("year", StringComparison.Ordinal);
        if (keyType == "timestamptz" && !LocalTimes.IsUtc && LocalTimes.HasDays(text))
            throw Refusal("RANGE with days over timestamptz outside UTC. Give hours, or sort by a date or a timestamp");

        return text.Contains('-') ? throw Refusal("a minus sign in the interval of RANGE")
            : hasMonths && keyType != "date" ? throw Refusal("RANGE with months or years over timestamps. Give days, or sort by a date")
            : offset.Sql;
    }

    /// <summary>The clauses of a window, and the last key of its order.</summary>
    private sealed record Window(string Partition, string Order, Term? Key, string Frame);
}
