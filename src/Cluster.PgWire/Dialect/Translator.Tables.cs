namespace Cluster.PgWire;

/// <summary>The tables and joins of FROM. Each adds its columns to the current scope.</summary>
internal sealed partial class Translator
{
    /// <summary>Returns a column of a table or a file, as a value of the DuckDB type that stands for its PostgreSQL type.</summary>
    public static Term Stored(string table, string name, string duckType)
    {
        if (SourceType.Parse(duckType) is { } source)
        {
            return source.IsPadded
                ? Stored(table, name, PgType.Text.DuckName)
                : CopiedTypes.Read($"{table}.{SqlText.Identifier(name)}", source).Named(name);
        }

        var column = PgColumn.Of(name, duckType);
        var value = new Term($"{table}.{SqlText.Identifier(name)}", column.Type) { Column = column }.Named(name);
        if (column.Modifier > 0)
            return value with { Scale = (ushort)column.Modifier - 4 };

        var needsNoCast = column.Type.DuckName == duckType || column.Type == PgType.Json || duckType == "TIMESTAMP_NS";
        return needsNoCast ? value : value with { Sql = $"CAST({value.Sql} AS {value.DuckType})" };
    }

    private static List<Term> Renamed(List<Term> columns, List<string> names) => names.Count <= columns.Count
        ? [.. columns.Select((column, i) => column.Named(names.ElementAtOrDefault(i) ?? column.Name))]
        : throw WrongCount();

    private string Tables() => string.Join(", ", _reader.List(Joins));

    private string Joins()
    {
        var (columns, first) = (_scope.Columns, _scope.Columns.Count);
        var sql = Table();
        while (_reader.Next is "join" or "inner" or "cross" or "left" or "right" or "full")
        {
            var (kind, _) = (_reader.TakeAny("inner", "cross", "left", "right", "full"), _reader.Take("outer"));
            _reader.Expect("join");
            var middle = columns.Count;
            sql += $" {kind} JOIN {Table()}";
            sql += kind == "cross" ? ""
                : _reader.Take("using") ? $" ON {Using(kind, first, middle)}"
                : _reader.Take("on") ? $" ON {Within(_scope.Only(columns[first..]), () => Condition())}"
                : throw _reader.Unexpected();
            Counted(new(sql, null));
        }

        return sql;
    }

    private string Using(string? kind, int first, int middle)
    {
        var (columns, keys) = (_scope.Columns, new List<ScopeColumn>());
        var conditions = _reader.InParentheses(() => _reader.List(() =>
        {
            var name = _reader.Name();
            var (left, right) = (Hide(columns[first..middle], name), Hide(columns[middle..], name));
            var both = Casts.Unify([left, right]);
            var key = kind switch { "full" => Functions.Call("coalesce", both), "right" => both[1], _ => both[0] };
            keys.Add(new(null, key.Named(left.Name)));
            return Operators.Apply("=", left, right).Sql;
        }));
        columns.InsertRange(first, keys);
        return string.Join(" AND ", conditions);

        Term Hide(List<ScopeColumn> side, string name)
        {
            var value = new Scope(null) { Columns = side }.Find(null, name);
            var index = columns.FindIndex(column => ReferenceEquals(column.Value, value));
            columns[index] = columns[index] with { IsHidden = true };
            return value;
        }
    }

    private string Table()
    {
        var (isLateral, alias) = (_reader.Take("lateral"), _scope.NewAlias());
        if (_reader.Take("("))
        {
            var rows = SeesQuery ? Within(isLateral ? _scope : _scope.Only([]), Query) : null;
            var sql = $"({rows?.Sql ?? Nested(Joins)})";
            _reader.Expect(")");
            return rows is null ? sql : Derived($"{(isLateral ? "LATERAL " : "")}{sql}", rows, alias, alias);
        }

        if (DialectReader.IsString(_reader.Next) && _reader.String() is var path)
            return File(SqlText.Quoted(path), Path.GetFileName(path).Split('.')[0], alias);

        if (_reader.Take("stale", ".") && _reader.Name() is var stale)
            return Source($"stale.{SqlText.Identifier(stale)}", stale, alias);

        var (isQualified, name) = (_reader.Peek(1) == ".", _reader.TableName());
        if (_reader.Next == "." || (name.StartsWith("pg_", StringComparison.Ordinal) && CatalogDefinitions.Has(name)))
            throw Refusal($"{name} in this statement");

        var readsFile = _reader.Next == "(" && name.StartsWith("read_", StringComparison.Ordinal);
        return readsFile ? File(SqlText.Identifier(name) + Raw(), name, alias)
            : _reader.Next == "(" ? Series(name, alias)
            : !isQualified && _scope.FindQuery(name) is { } query ? Derived(query.Sql, query, name, alias)
            : OutdatedView(name) is { } view ? Derived($"({view.Sql})", view, name, alias)
            : Source(SqlText.Identifier(name), name, alias);
    }

    /// <summary>Reads parentheses in DuckDB's SQL, and puts the values of parameters in.</summary>
    private string Raw()
    {
        var text = _reader.InParentheses(() => _reader.SkipTo());
        return "(" + Tokens.Of(text).Where(token => token.IsParameter).Reverse().Aggregate(text, (edited, token) => edited[..token.Start]
            + Counted(Term.Untyped(values?[PgWire.Statement.IndexOf(token, values.Count)].Text
                ?? throw Refusal("a parameter for a file or a version in a statement that is described without its values"))).Sql
            + edited[token.End..]) + ")";
    }

    /// <summary>A file's inferred types could change its text before a table's column gets it, as from 1.10 to 1.1.</summary>
    private string File(string sql, string name, string alias) => _isFilling && !sql.Contains("parquet", StringComparison.Ordinal)
        ? throw Refusal("a file of text as the source of INSERT, UPDATE or MERGE here. Use COPY FROM STDIN")
        : Source(sql, name, alias);

    private string Source(string sql, string name, string alias)
    {
        var (table, names) = Alias(name);
        var version = _reader.Take("at") ? $" AT {Raw()}" : "";
        Add(table, Renamed(ColumnsOf(sql + version, alias), names));
        return $"{sql}{Shared.TypeNote.Of(sources[sql + version])} AS {alias}{version}";
    }

    private List<Term> ColumnsOf(string source, string alias) => sources.TryGetValue(source, out var columns)
        ? columns.ConvertAll(column => Stored(alias, column.Name, column.Type))
        : throw new PgException(SqlState.UnknownTable, Missing = source);

    private string Derived(string sql, Rows rows, string name, string alias)
    {
        var (table, names) = Alias(name);
        var typed = rows with { Columns = rows.Columns.ConvertAll(column => Casts.Typed(column).Named(column.Name)) };
        Add(table, Renamed(typed.As(alias), names));
        return $"{sql} AS {alias}";
    }

    private string Series(string name, string alias)
    {
        var arguments = CopiedTypes.ArgumentsOf(name, _reader.InParentheses(() => _reader.List(Expression)));
        var isTime = name == "generate_series" && arguments.Count == 3 && !Casts.IsImplicit(arguments[0].Type, PgType.Int8);
        var bounds = Casts.Unify(isTime ? arguments[..2] : arguments);
        var type = isTime && bounds[0].TypeName == "date" ? PgType.Named("timestamptz")! : bounds[0].Type!;
        (var value, arguments) = (name, type.Name, arguments.Count) switch
        {
            ("unnest", ['_', ..], 1) => (bounds[0] with { Type = type.Element }, bounds),
            ("generate_series", "int4" or "int8", 2 or 3) => (bounds[0], bounds),
            (_, "timestamp" or "timestamptz", _) when isTime =>
                (new Term("", type), [.. bounds, Casts.Implicit(arguments[2], PgType.Named("interval")!)]),
            _ => throw Refusal($"this call of {name} with {type.SqlName} in FROM"),
        };
        var item = value.Like($"CAST({alias}.c0 AS {value.DuckType})");
        if (isTime && type.Name == "timestamptz" && !LocalTimes.IsUtc)
        {
            var stepped = LocalTimes.StepsByDays(arguments[2]) ? PgType.Named("timestamp")! : type;
            arguments = [.. bounds.Select(bound => Casts.Convert(Casts.Convert(bound, type), stepped)), arguments[2]];
            item = Casts.Convert(new($"{alias}.c0", stepped), type);
        }

        var isNumbered = _reader.Take("with", "ordinality");
        var (table, names) = Alias(name);
        List<Term> columns = [item.Named(table), new Term($"{alias}.c1", PgType.Int8).Named("ordinality")];
        Add(table, Renamed(columns[..(isNumbered ? 2 : 1)], names));
        return $"{name}({Term.List(arguments)}) {(isNumbered ? $"WITH ORDINALITY AS {alias}(c0, c1)" : $"AS {alias}(c0)")}";
    }

    private (string Table, List<string> Columns) Alias(string name) =>
        _reader.Take("as") || (_reader.SeesName && (_reader.Next, _reader.Peek(1)) is not ("at", "("))
            ? (_reader.Name(), _reader.Names())
            : (name, []);

    private void Add(string table, List<Term> columns) => _scope.Columns.AddRange(_scope.Visible(table).Any()
        ? throw new PgException(SqlState.SyntaxError, $"FROM has two tables called {table}. Give one an alias.")
        : columns.Select(column => new ScopeColumn(table, Counted(column))));
}
