namespace Cluster.PgWire;

/// <summary>The statements that write.</summary>
internal sealed partial class Translator
{
    /// <summary>Whether the statement puts values into the columns of an existing table.</summary>
    private bool _isFilling;
    private RepeatedRow? _row;

    /// <summary>Returns the named columns, or all of them.</summary>
    public static List<Term> Choose(List<Term> columns, List<string> names)
    {
        var table = new Scope(null) { Columns = columns.ConvertAll(column => new ScopeColumn(null, column)) };
        return names.Count == 0 ? columns : names.ConvertAll(name => table.Find(null, name));
    }

    public static string NamesOf(IEnumerable<Term> columns) =>
        $"({string.Join(", ", columns.Select(one => SqlText.Identifier(one.Name)))})";

    /// <summary>Silos drop no dependent views, and do not look for them.</summary>
    public static void ThrowIfViewsUse(string name, IEnumerable<CatalogTable> tables)
    {
        var views = tables.Where(table => Tokens.Of(table.Query ?? "").Any(Names)).Select(view => view.Name);
        if (string.Join(", ", views.Where(view => !view.Equals(name, StringComparison.OrdinalIgnoreCase))) is [_, ..] list)
            throw new PgException(SqlState.HasDependents, $"These views name {name}: {list}. Drop them first; CASCADE does not.");

        bool Names(SqlToken token) => !token.IsString && token.Value.Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns null for another statement.</summary>
    private string? Drop()
    {
        if ((_reader.Next, _reader.Peek(1)) is not ("drop", "table" or "view"))
            return null;

        var (head, name) = ($"{_reader.Read()} {_reader.Read()} {Words("if", "exists")}", _reader.TableName());
        Dropped = _reader.TakeAny("cascade", "restrict") is null ? null : name;
        return $"{head} {SqlText.Identifier(name)}";
    }

    /// <summary>Returns null for a query.</summary>
    private string? Write() => Within(new(_scope), () =>
    {
        _isFilling = _reader.Next is "insert" or "update" or "merge";
        return _reader.Take("insert", "into") ? Insert()
            : _reader.Take("update") ? Update()
            : _reader.Take("delete", "from")
                ? $"DELETE FROM {Target().Sql}{(_reader.Take("using") ? $" USING {Tables()}" : "")}{Clause("where")}"
            : _reader.Take("merge", "into") ? Merge()
            : _reader.Take("create") ? Create()
            : _reader.Take("alter", "table") ? Alter()
            : null;
    });

    private Rows Target()
    {
        var name = _reader.TableName();
        return new(Source(SqlText.Identifier(name), name, _scope.NewAlias()), [.. _scope.Visible(null)]);
    }

    private string Insert()
    {
        var table = SqlText.Identifier(_reader.TableName());
        var names = _reader.Names();
        var columns = Choose(ColumnsOf(table, table), names);
        if (_reader.Next == "values")
        {
            var start = _reader.Position;
            var insert = $"INSERT INTO {table} {NewRows(columns, names)}";
            (var end, _reader.Position) = (_reader.Position, start);
            (_row, _reader.Position) = (ReadRepeatedRow(columns), end);
            return insert;
        }

        var rows = Project(Query(), (value, i) => Casts.Assign(value, columns.ElementAtOrDefault(i) ?? throw WrongCount()));
        return $"INSERT INTO {table} {NamesOf(columns.Take(Math.Max(names.Count, rows.Columns.Count)))} {rows.Sql}";
    }

    /// <summary>Reads VALUES again. Returns null unless it is a <see cref="RepeatedRow"/>.</summary>
    private RepeatedRow? ReadRepeatedRow(List<Term> columns)
    {
        var row = new RepeatedRow([]);
        for (var more = _reader.Take("values", "("); more; more = _reader.Take(","))
        {
            if (_reader.Next is not ['$', ..] || DialectReader.IsString(_reader.Next))
                return null;

            var (index, cast) = (ParameterIndex(), _reader.Take("::") ? TypeName() : default);
            if (cast.Size is [_, ..])
                return null;

            row.Values.Add((index, cast.Type, columns[row.Values.Count]));
        }

        return _reader.Take(")") && _reader.Next is "" ? row : null;
    }

    private string NewRows(List<Term> columns, List<string> names)
    {
        _reader.Expect("values");
        var rows = _reader.List(() => _reader.InParentheses(() =>
        {
            var count = 0;
            return _reader.List(() => Assigned(columns.ElementAtOrDefault(count++) ?? throw WrongCount()));
        }));
        var lists = string.Join(", ", rows.Select(row => $"({Term.List(row)})"));
        return $"{NamesOf(columns.Take(Math.Max(names.Count, rows[0].Count)))} VALUES {lists}";
    }

    private Term Assigned(Term column) => Casts.Assign(_reader.Take("default") ? Term.Untyped(null) : Expression(), column);

    private string Assignments(Rows table)
    {
        _reader.Expect("set");
        return "SET " + string.Join(", ", _reader.List(() =>
        {
            var names = _reader.Names();
            var columns = new Queue<Term>(Choose(table.Columns, names.Count > 0 ? names : [_reader.Name()]));
            _reader.Expect("=");
            if (names.Count > 1 && _reader.Peek(1) is "select" or "with")
                throw Refusal("a subquery for several columns of SET. Use UPDATE ... FROM");

            var all = names.Count < 2 ? [Next()] : _reader.InParentheses(() => _reader.List(Next));
            return columns.Count == 0 ? string.Join(", ", all) : throw WrongCount();

            string Next() => columns.TryDequeue(out var one) ? $"{SqlText.Identifier(one.Name)} = {Assigned(one).Sql}" : throw WrongCount();
        }));
    }

    private string Update()
    {
        var table = Target();
        var (assignments, from) = BeforeFrom(() => Assignments(table));
        return $"UPDATE {table.Sql} {assignments}{from}{Clause("where")}";
    }

    private string Merge()
    {
        var table = Target();
        _reader.Expect("using");
        List<string> parts = [$"MERGE INTO {table.Sql} USING {Table()}{Clause("on")}"];
        var (all, count) = (_scope.Columns, table.Columns.Count);
        while (_reader.Take("when"))
        {
            var (match, visible) = _reader.Take("matched") ? ("MATCHED", all)
                : _reader.Take("not", "matched", "by", "source") ? ("NOT MATCHED BY SOURCE", all[..count])
                : _reader.Take("not", "matched", "by", "target") || _reader.Take("not", "matched") ? ("NOT MATCHED", all[count..])
                : throw _reader.Unexpected();
            parts.Add(Within(_scope.Only(visible), () => $"WHEN {match}{Clause("and")} THEN {Action()}"));
        }

        return string.Join(' ', parts);

        string Action() => _reader.Take("then", "delete") ? "DELETE"
            : _reader.Take("then", "do", "nothing") ? "DO NOTHING"
            : _reader.Take("then", "update") ? $"UPDATE {Assignments(table)}"
            : _reader.Take("then", "insert") && _reader.Names() is var names ? $"INSERT {NewRows(Choose(table.Columns, names), names)}"
            : throw _reader.Unexpected();
    }

    private string CreateHead(out bool isView)
    {
        var (replace, kind) = (Words("or", "replace"), _reader.TakeAny("table", "view") ?? throw _reader.Unexpected());
        isView = kind == "view";
        return $"CREATE {replace} {kind} {Words("if", "not", "exists")} {SqlText.Identifier(_reader.TableName())}";
    }

    private string Create()
    {
        var head = CreateHead(out _isCreatingView);
        var names = _reader.Names();
        head += _reader.Next == "(" ? $" ({string.Join(", ", _reader.InParentheses(() => _reader.List(Definition)))})" : "";

        // PARTITIONED BY and LOCATION.
        head += $" {_reader.SkipTo("as")}";
        if (!_reader.Take("as"))
            return head;

        var rows = Query();
        rows = rows with { Columns = Renamed(rows.Columns, names) };
        rows = rows.Columns.Exists(CopiedTypes.IsComputed) ? Project(rows, (value, _) => CopiedTypes.Kept(value)) : rows;
        var columns = rows.Columns.ConvertAll(column => SqlText.Identifier(column.Name));
        return columns.Distinct(StringComparer.OrdinalIgnoreCase).Count() == columns.Count
            ? $"{head} AS SELECT{(_isCreatingView ? OwnText() : " ")}* FROM ({rows.Sql}) _q({string.Join(", ", columns)})"
            : throw new PgException(SqlState.AmbiguousColumn, "Two columns have the same name. Rename one with AS.");
    }

    private string Alter() => $"ALTER TABLE {SqlText.Identifier(_reader.TableName())} "
        + (_reader.Take("add", "column") || _reader.Take("add")
            ? $"ADD COLUMN {Words("if", "not", "exists")} {Definition()}"
            : _reader.SkipTo());

    /// <summary>Translates a column's type. The silo accepts or refuses its constraints.</summary>
    private string Definition()
    {
        if (_reader.Next is "primary" or "unique" or "check" or "foreign" or "constraint")
            return _reader.SkipTo(",");

        var (name, (type, _, size)) = (_reader.Name(), TypeName());
        var duckType = ((type.Element ?? type).Name, size) switch
        {
            ("numeric", [var digits, ..]) => type.DuckName.Insert("DECIMAL".Length, $"({digits},{size.ElementAtOrDefault(1)})"),
            ("numeric", _) => throw new PgException(SqlState.NotSupported, $"The column {name} needs a precision, as in numeric(18, 2)."),
            (_, []) or ("text", _) => type.DuckName,
            _ => throw Refusal($"a size for the type {type.SqlName}"),
        };
        return $"{SqlText.Identifier(name)} {duckType} {_reader.SkipTo(",")}";
    }

    private string Words(params string[] words) => _reader.Take(words) ? string.Join(' ', words) : "";
}
