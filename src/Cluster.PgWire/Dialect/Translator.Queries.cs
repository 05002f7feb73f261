using System.Globalization;

namespace Cluster.PgWire;

/// <summary>SELECT, VALUES, WITH and set operations.</summary>
internal sealed partial class Translator
{
    private bool SeesQuery => _reader.Next is "select" or "with" or "values" || (_reader.Next == "(" && IsParenthesizedQuery());

    private static string Items(IEnumerable<Term> columns) =>
        string.Join(", ", columns.Select((column, i) => $"{(column.Type is null ? $"{column.Sql}::VARCHAR" : column.Sql)} AS c{i}"));

    /// <summary>Converts each column of a query.</summary>
    private static Rows Project(Rows rows, Func<Term, int, Term> convert)
    {
        var columns = rows.As("_q").Select((column, i) => convert(column, i).Named(column.Name)).ToList();
        return new($"SELECT {Items(columns)} FROM ({rows.Sql}) _q", columns);
    }

    /// <summary>A result's column as a key: its number, or its expression if <see cref="Keys"/> may need it.</summary>
    private static Term KeyAt(List<Term> columns, int position) =>
        Keys.HaveOwnOrder(columns[position - 1]) ? columns[position - 1] : new($"{position}", null);

    private static PgException WrongCount() => new(SqlState.SyntaxError, "The numbers of columns differ.");

    /// <summary>Whether a query begins here with its own parentheses, and not an expression or a join that begins with one.</summary>
    private bool IsParenthesizedQuery()
    {
        var start = _reader.Position++;
        var isQuery = Nested(() => SeesQuery);
        _ = isQuery ? _reader.SkipTo() : null;
        isQuery &= _reader.Peek(1) is ")" or "union" or "intersect" or "except" or "order" or "limit";
        _reader.Position = start;
        return isQuery;
    }

    private string With() => !_reader.Take("with") ? "" : $"WITH {string.Join(", ", _reader.List(() =>
    {
        var (name, names) = (_reader.Take("recursive") ? throw Refusal("WITH RECURSIVE") : _reader.Name(), _reader.Names());
        _reader.Expect("as");
        _ = _reader.Take("materialized") || _reader.Take("not", "materialized");
        var (rows, alias) = (_reader.InParentheses(Query), _scope.NewAlias());
        _scope.Queries[name] = new(alias, Renamed(rows.Columns, names));
        return $"{alias} AS ({rows.Sql})";
    }))} ";

    private Rows Query() => Within(new(_scope), () =>
    {
        var with = With();
        var (rows, from) = SetOperation(isIntersection: false);

        // ORDER BY can compute a key only from the columns of a SELECT.
        rows = from is null && rows.Columns.Exists(Keys.HaveOwnOrder) ? Project(rows, (column, _) => column) : rows;
        var order = Within(from ?? new(_scope), () => OrderBy(() => Keys.Sorted(OutputKey(rows.Columns, prefersInput: false)).Sql));
        return rows with { Sql = Counted(new(with + rows.Sql + order + Limits(), null)).Sql };
    });

    /// <summary>Also returns the columns of FROM if ORDER BY can use them.</summary>
    private (Rows, Scope?) SetOperation(bool isIntersection)
    {
        var (left, from) = Operand();
        var previous = "";
        while ((isIntersection ? _reader.TakeAny("intersect") : _reader.TakeAny("union", "except")) is { } operation)
        {
            operation += $" {_reader.TakeAny("all", "distinct")}";
            var (right, _) = Operand();
            var pairs = left.Columns.Count == right.Columns.Count
                ? left.As("_q").Zip(right.As("_q"), (one, other) => Casts.Unify([one, other])).ToList()
                : throw WrongCount();
            pairs = operation == "union all" ? pairs : pairs.ConvertAll(pair => pair.ConvertAll(Keys.Checked));
            var (first, second) = (Project(left, (_, i) => pairs[i][0] with { Column = null }), Project(right, (_, i) => pairs[i][1]));

            // A long chain stays flat while its types hold.
            var isFlat = operation == previous && left.Columns.Zip(first.Columns).All(pair => pair.First.DuckType == pair.Second.DuckType);
            left = first with { Sql = Counted(new($"{(isFlat ? left.Sql : first.Sql)} {operation} {second.Sql}", null)).Sql };
            (from, previous) = (null, operation);
        }

        return (left, from);

        (Rows, Scope?) Operand() => !isIntersection ? SetOperation(isIntersection: true)
            : _reader.Next == "(" ? (Project(_reader.InParentheses(Query), (column, _) => column), null)
            : _reader.Take("values") ? (Values(), null)
            : Within(new(_scope), () => (Select(), _scope));
    }

    private Rows Values()
    {
        var rows = _reader.List(() => _reader.InParentheses(() => _reader.List(Expression)));
        var columns = rows.TrueForAll(row => row.Count == rows[0].Count)
            ? rows[0].Select((_, i) => Casts.Unify(rows.ConvertAll(row => row[i]))).ToList()
            : throw WrongCount();
        var lists = string.Join(", ", rows.Select((_, i) => $"({Term.List(columns.Select(column => column[i]))})"));
        var items = columns.Select((column, i) => column[0].Like($"_v.col{i}").Named($"column{i + 1}")).ToList();
        return new($"SELECT {Items(items)} FROM (VALUES {lists}) _v", items);
    }

    private Rows Select()
    {
        _reader.Expect("select");
        var (distinct, on) = (_reader.TakeAny("distinct", "all"), 0);
        if (distinct == "distinct" && _reader.Take("on"))
            (on, _) = (_reader.Position, _reader.InParentheses(() => _reader.SkipTo()));

        FindWindows();
        var start = _reader.Position;
        var (items, from) = BeforeFrom(SelectList);
        var where = Clause("where");
        var groups = GroupBy(items);
        items = _scope.ComputedKeys.Count > 0 ? ReadAt(start, SelectList) : items;
        var unique = on > 0 ? ReadAt(on, () => _reader.InParentheses(() => _reader.List(() => OutputKey(items, prefersInput: false))))
            : distinct == "distinct" && items.Exists(Keys.AreComputed) ? [.. items.Select((_, i) => KeyAt(items, i + 1))]
            : [];
        distinct += unique.Count > 0 ? $" ON ({Term.List(unique.Select(Keys.Equal))})" : "";
        var having = Clause("having");
        WindowClause(_ => WindowDefinition(_reader.Position));
        return new($"SELECT {distinct} {Items(items)}{from}{where}{groups}{having}", items);

        List<Term> SelectList() => [.. _reader.List(Item).SelectMany(item => item)];
    }

    /// <summary>Reads another part of the statement, and returns to the present place.</summary>
    private T ReadAt<T>(int position, Func<T> read)
    {
        (position, _reader.Position) = (_reader.Position, position);
        var part = read();
        _reader.Position = position;
        return part;
    }

    /// <summary>Reads a list that uses the columns of the FROM after it, and that FROM.</summary>
    private (T List, string From) BeforeFrom<T>(Func<T> read)
    {
        var start = _reader.Position;
        _reader.SkipTo("from", "union", "intersect", "except");
        var from = _reader.Take("from") ? $" FROM {Tables()}" : "";
        (var end, _reader.Position) = (_reader.Position, start);
        var list = read();
        _reader.Position = from is "" ? _reader.Position : _reader.Next == "from" ? end : throw _reader.Unexpected();
        return (list, from);
    }

    private List<Term> Item()
    {
        var dots = Enumerable.Range(0, 3).TakeWhile(i => _reader.Peek((2 * i) + 1) == ".").Count();
        var isQualifiedStar = dots > 0 && _reader.Peek(2 * dots) == "*";
        var table = !isQualifiedStar ? null : dots == 1 ? _reader.Name() : _reader.TableName();
        if (table is null ? _reader.Take("*") : _reader.Take(".", "*"))
        {
            return _scope.Visible(table).Select(_scope.Grouped).Select(Counted).ToList() is [_, ..] all
                ? all
                : throw new PgException(SqlState.UnknownTable, $"FROM has no table {table}.");
        }

        var value = Expression();
        return [_reader.Take("as") || _reader.SeesName ? value.Named(_reader.Name()) : value];
    }

    private string Clause(string keyword) => _reader.Take(keyword) ? $" {keyword} {Condition()}" : "";

    private string Key() => Keys.Equal(KeyValue()).Sql;

    private Term KeyValue() =>
        Casts.Typed(Expression()) is var key && key.IsConstant ? key with { Sql = $"CAST({key.Sql} AS {key.DuckType})" } : key;

    /// <summary>Reads a key of ORDER BY or GROUP BY, which can be the number or the name of a result's column.</summary>
    private Term OutputKey(List<Term> columns, bool prefersInput)
    {
        var (start, open, signs) = (_reader.Position, 0, 0);
        while (_reader.TakeAny("(", "-") is { } prefix)
            (open, signs) = prefix == "(" ? (open + 1, signs) : (open, signs + 1);

        var number = (signs % 2 == 1 ? "-" : "") + _reader.Next;
        var name = signs == 0 && _reader.SeesName ? _reader.Name() : null;
        _reader.Position += name is null ? 1 : 0;
        if (_reader.Take([.. Enumerable.Repeat(")", open)]) && NextRank == Rank.None && _reader.Next is not ("." or "(" or ['\'', ..]))
        {
            if (long.TryParse(number, CultureInfo.InvariantCulture, out var position))
                return position > 0 && position <= columns.Count ? KeyAt(columns, (int)position) : throw WrongCount();

            if (decimal.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out _) || DialectReader.IsString(number)
                || number is "true" or "false" or "null")
            {
                throw new PgException(SqlState.SyntaxError, $"{number} is a constant, and cannot be a key. Put a name in double quotes.");
            }

            var named = columns.FindAll(column => column.Name == name);
            if (named.Count > 0 && !(prefersInput && _scope.Visible(null).Any(column => column.Name == name)))
            {
                return named.TrueForAll(column => column.Sql == named[0].Sql)
                    ? KeyAt(columns, columns.IndexOf(named[0]) + 1)
                    : throw new PgException(SqlState.AmbiguousColumn, $"Several columns of the result are called {name}.");
            }
        }

        _reader.Position = start;
        return KeyValue();
    }

    private string OrderBy(Func<string> key) => !_reader.Take("order", "by") ? "" : " ORDER BY " + string.Join(", ", _reader.List(() =>
    {
        var (sql, direction) = (key(), _reader.TakeAny("asc", "desc"));
        var isFirst = _reader.Take("nulls", "first") || (!_reader.Take("nulls", "last") && direction == "desc");
        return $"{sql} {direction} NULLS {(isFirst ? "FIRST" : "LAST")}";
    }));

    private string Limits()
    {
        var limits = "";
        while (_reader.TakeAny("limit", "offset", "fetch") is { } word)
        {
            var fetchesOneRow = word == "fetch" && _reader.TakeAny("first", "next") is not null && _reader.Next is "row" or "rows";
            var count = fetchesOneRow ? "1" : _reader.TakeAny("all") ?? Count();
            _ = _reader.TakeAny("row", "rows");
            limits += $" {(word != "fetch" ? word : _reader.Take("only") ? "limit" : throw _reader.Unexpected())} {count}";
        }

        return limits;
    }

    private string Count() => Casts.Assign(Expression(Rank.And), new("", PgType.Int8)) is var count && count.Text is [not '-', ..]
        ? count.Text
        : count.Sql;
}
