using System.Globalization;

namespace Cluster.PgWire;

/// <summary>GROUP BY, with ROLLUP, CUBE and GROUPING SETS.</summary>
internal sealed partial class Translator
{
    /// <summary>Whether a list of keys in parentheses begins here, and not an expression.</summary>
    private bool SeesKeys => _reader.Next == "(" && !SeesQuery && OpensList();

    /// <summary>Whether the parentheses that follow are empty, or hold several items.</summary>
    private bool OpensList() => _reader.Peek(1) == ")" || ReadAt(_reader.Position + 1, () =>
    {
        _reader.SkipTo(",", "[");
        return _reader.Next == ",";
    });

    private string GroupBy(List<Term> items)
    {
        if (!_reader.Take("group", "by"))
            return "";

        var (start, keys, hasSets) = (_reader.Position, new List<Term>(), false);
        var sql = Elements();

        // The keys before the first set follow its rules too.
        sql = hasSets ? ReadAt(start, Elements) : sql;
        _scope.ComputedKeys = [.. keys.Where(Keys.AreComputed).Select(key => key.Sql)];
        return $" GROUP BY {sql}";

        string Elements() => string.Join(", ", _reader.List(() => Nested(Element)));

        string Element()
        {
            var kind = _reader.Peek(1) == "(" ? _reader.TakeAny("rollup", "cube") ?? "" : Words("grouping", "sets");
            if (kind is not "" || SeesKeys)
            {
                hasSets = true;
                return $"{kind} ({_reader.InParentheses(() => _reader.Next == ")" ? "" : Elements())})";
            }

            var key = OutputKey(items, prefersInput: true);
            var value = key.Type is null ? items[int.Parse(key.Sql, CultureInfo.InvariantCulture) - 1] : key;
            keys.Add(key);
            return value.Sql.Contains($"{Functions.Unnest}(", StringComparison.Ordinal)
                ? throw Refusal("unnest as a key of GROUP BY. Put it into FROM, or into a subquery")
                : (hasSets ? KeyOfSet(value) : Keys.Equal(key)).Sql;
        }
    }

    /// <summary>To make a key NULL, DuckDB must find its very expression. It would take a column's number for another key.</summary>
    private static Term KeyOfSet(Term key)
    {
        var isRewritten = key.IsPadded || key.Items is not null || Keys.AreComputed(key);
        return !key.IsConstant && !isRewritten ? key : throw Refusal(
            $"a constant, a listed array or this {key.Type?.SqlName} as a key of grouping sets. Cast a numeric to numeric(p, s), "
            + "or group by something else");
    }
}
