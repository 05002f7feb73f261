using System.Text;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Shared;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>A query whose names are resolved.</summary>
/// <param name="Question">Its new text and its inputs.</param>
/// <param name="Views">The text that replaced each catalog view, and its folder, innermost first.</param>
/// <param name="StreamViews">The streams' views that it reads.</param>
/// <param name="Notes">Sentences about its tables, for the plan.</param>
internal sealed record BoundQuery(
    SqlQuestion Question, OrderedDictionary<string, SqlQuestion> Views, IReadOnlyList<NamedTable> StreamViews, string Notes)
{
    public IReadOnlyList<string> TableWarnings { get; init; } = [];

    /// <summary>
    /// The warnings of its views and tables. The views that 0.4.0 stored for the database postgresql have the form below, and lack the
    /// types on which their casts rely.
    /// </summary>
    public IEnumerable<string> Warnings => StreamViews.Select(view => view.Warning).Concat(TableWarnings).OfType<string>().Concat(
        from view in Views
        let text = view.Value.Text
        where text.StartsWith("SELECT * FROM (", StringComparison.Ordinal) && text.Contains(") _q(\"", StringComparison.Ordinal)
        where text.Contains("CAST(", StringComparison.Ordinal) && text.Contains(" AS _t", StringComparison.Ordinal)
        select $"The view {view.Key} is from an earlier release, and rounds to the types that its tables and files had then. "
            + "Create it again in the database postgresql.");
}

/// <summary>
/// Resolves the names of one query: lists its store paths, chooses its tables' files, and replaces catalog views with their text.
/// </summary>
internal sealed class QueryBinder
{
    private const int MaxViewDepth = 32;

    /// <summary>Views that each name the next one twice double the text at every level.</summary>
    private const int MaxViewUses = 1000;

    private readonly QueryInputs _inputs = new();
    private readonly Dictionary<string, NamedTable?> _streamViews = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _checkedViews = new(StringComparer.OrdinalIgnoreCase);
    private readonly OrderedDictionary<string, SqlQuestion> _views = [];
    private readonly QueryWorkers _workers;
    private readonly TableCatalog _catalog;
    private readonly INamedTables? _streams;
    private readonly StoreListing _listing;
    private readonly TableInputs _tables;
    private IReadOnlyList<CatalogEntry>? _entries;
    private SqlMoment? _moment;
    private string? _opaque;
    private int _viewUses;

    public QueryBinder(QueryWorkers workers, FileStores stores, TableCatalog catalog, DeltaTables logs, INamedTables? streams = null)
    {
        (_workers, _catalog, _streams) = (workers, catalog, streams);
        (_listing, _tables) = (new StoreListing(stores, _inputs), new TableInputs(logs, streams));
    }

    /// <summary>Evaluates an expression for a point in time.</summary>
    /// <exception cref="TableException">It has no such value.</exception>
    public static async Task<DateTimeOffset> TimeOfAsync(QueryWorkers workers, SqlQuestion expression, CancellationToken cancellationToken)
    {
        var question = new SqlQuestion($"SELECT epoch_ms((\n{expression.Text}\n)::TIMESTAMPTZ)", expression.Parameters, "", 1);
        var answer = await workers.RunAsync(question with { Inputs = new() }, cancellationToken).ConfigureAwait(false);
        return answer.Table is { } table && SqlTable.Read(table).Rows is [[long milliseconds]]
            ? DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(milliseconds, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
            : throw new TableException($"{expression.Text} is not a time such as '2026-01-31 12:00:00'. {answer.Error?.Split('\n')[0]}");
    }

    /// <summary>Binds the query as part of a statement that changes a table.</summary>
    public QueryBinder For(ChangeTarget? target)
    {
        _tables.Target = target;
        return this;
    }

    /// <summary>Resolves the names that a worker has reported for a query.</summary>
    /// <exception cref="TableException">A table or view cannot be read in this way.</exception>
    /// <exception cref="StoreException">A path has no files, or a store has failed.</exception>
    /// <exception cref="ClusterException">A stream's view cannot be read.</exception>
    public async Task<BoundQuery> BindAsync(SqlQuestion question, WorkerFrame names, CancellationToken cancellationToken)
    {
        (_moment, _tables.Versions) = (question.Moment, question.Moment?.Versions);
        _tables.TimeOf = time => TimeOfAsync(_workers, question with { Text = time }, cancellationToken);
        var text = await BindAsync(question.Text, names, new Scope([], [], false, false), cancellationToken).ConfigureAwait(false);
        var notes = await _tables.PinAsync(_inputs, _listing, cancellationToken).ConfigureAwait(false);
        var readsStores = _inputs.Files.Count + _inputs.Tables.Count > 0;

        // Such a function would silently see only the files that were fetched for the rest of the query.
        if (readsStores && _opaque is not null)
            throw Opaque();

        return new BoundQuery(
            question with { Text = text, Inputs = readsStores || text != question.Text ? _inputs : null },
            _views,
            [.. _streamViews.Values.OfType<NamedTable>()],
            notes)
        {
            TableWarnings = [.. _tables.Warnings],
        };
    }

    private async Task<string> BindAsync(string text, WorkerFrame frame, Scope scope, CancellationToken cancellationToken)
    {
        var found = JsonSerializer.Deserialize<QueryNames>(frame.Content)!;
        _opaque ??= found.Opaque;
        await RefuseTableListsAsync(found, cancellationToken).ConfigureAwait(false);
        var (edits, local) = (new Dictionary<TextRange, string>(), new List<QueryName>());
        foreach (var name in found.Names.Select(scope.Apply))
        {
            var entry = await FindAsync(name.Table, cancellationToken).ConfigureAwait(false);
            if (name.At is not null && entry?.Location is null)
                throw new TableException($"{name.Table ?? name.Paths[0]} is not a table, and only tables have versions. Remove AT.");

            var isOtherSource = entry is null && !found.Defined.Contains(name.Table, StringComparer.OrdinalIgnoreCase);
            if (isOtherSource && !name.IsDescribed && _moment is { ReadsOnlyTables: true })
            {
                throw new TableException(
                    $"Under REPEATABLE READ, only a block's first query can read {name.Table ?? name.Paths[0]}, because a file or a "
                    + "stream's view has no versions. Use READ COMMITTED, or store its rows in a table.");
            }

            if (entry?.ViewSql is not null)
            {
                var inner = new Scope(
                    [.. scope.Views, entry.Name], [.. scope.Defined, .. found.Defined], name.IsDescribed, name.AllowsStale);
                Replace(edits, name, $"({await ViewAsync(entry, inner, cancellationToken).ConfigureAwait(false)}\n)", name.Table);
            }
            else if (entry is not null)
            {
                // Under its own name, a table in a view could be hidden by a WITH of the query around the view.
                var renames = name.At is not null || name.IsQualified || scope.Views.Length > 0
                    || !SqlText.IsSameName(name.Table, entry.Name);
                var table = await _tables.AddAsync(entry, name, renames, cancellationToken).ConfigureAwait(false);
                Replace(edits, name, renames ? $"\"{table}\"" : null, name.Table);
            }
            else if (name.Paths.Any(StorePaths.IsStorePath))
            {
                var paths = await ListAsync(name, cancellationToken).ConfigureAwait(false);

                // DuckDB names a table after its file, and a link's name may be escaped.
                var stem = name.Function is null ? _inputs.Files.GetValueOrDefault(paths[0])?.Path?.Split('/')[^1].Split('.')[0] : null;
                Replace(edits, name, Literal(paths), stem is "" ? null : stem?.Replace("\"", "\"\"", StringComparison.Ordinal));
            }
            else if (!await IsStreamViewAsync(name, cancellationToken).ConfigureAwait(false)
                && name is { IsRelative: true, Place: not null })
            {
                local.Add(name);
            }
            else if (name.Function is null && scope.Defined.Contains(name.Paths[0], StringComparer.OrdinalIgnoreCase))
            {
                throw new TableException($"The view {scope.Views[^1]} reads {name.Paths[0]}, which WITH also defines. Rename it in WITH.");
            }
            else if (name is { AllowsStale: true, IsQualified: true, Table: { } view } && _streamViews.GetValueOrDefault(view) is not null)
            {
                Replace(edits, name, $"temp.main.\"{view}\"", view);
            }
        }

        // A query over stores runs in another directory, and a view has that of its author.
        var usesViews = scope.Views.Length > 0 || _viewUses > 0;
        if (usesViews || _inputs.Files.Count > 0 || !_tables.IsEmpty)
            local.ForEach(name => Replace(edits, name, Literal(name.Paths), name.IsQualified ? null : name.Table));

        var bound = new StringBuilder(text);
        foreach (var (place, replacement) in edits.OrderByDescending(edit => edit.Key.Start))
            bound.Remove(place.Start, place.Length).Insert(place.Start, replacement);

        return bound.ToString();
    }

    private static string Literal(IReadOnlyList<string> paths) =>
        paths is [var only] ? SqlText.Quoted(only) : $"[{string.Join(", ", paths.Select(SqlText.Quoted))}]";

    private void Replace(Dictionary<TextRange, string> edits, QueryName name, string? replacement, string? alias)
    {
        if (replacement is null)
            return;

        var aliased = alias is null || name.HasAlias ? replacement : $"{replacement} AS \"{alias}\"";
        edits[name.Place ?? throw Opaque()] = aliased;
        if (name.At is { } at)
            edits[at.Place] = "";

        if (name.Keyword is { } keyword)
            edits[keyword] = " FROM ";
    }

    private async Task<CatalogEntry?> FindAsync(string? name, CancellationToken cancellationToken) => name is null
        ? null
        : name == ChangeTarget.Name && _tables.Target is { } target ? new(name, target.Table.Location, null, IsManaged: false)
        : (_entries ??= await _catalog.ListAsync(cancellationToken).ConfigureAwait(false))
            .FirstOrDefault(entry => entry.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>DuckDB's lists are right only while the catalog is empty.</summary>
    private async Task RefuseTableListsAsync(QueryNames query, CancellationToken cancellationToken)
    {
        foreach (var list in query.TableLists)
        {
            if (await FindAsync(list, cancellationToken).ConfigureAwait(false) is null && _entries is { Count: > 0 })
            {
                throw new TableException(
                    $"{list} would omit the cluster's tables and views. Run SHOW TABLES by itself, and DESCRIBE name for the columns. "
                    + "A program can call cluster.Tables.ListAsync.");
            }
        }
    }

    private async Task<bool> IsStreamViewAsync(QueryName name, CancellationToken cancellationToken)
    {
        if (name.Table is not { } table || !Ascii.IsValid(table) || _streams is null)
            return false;

        var allowsStale = name.AllowsStale || name.IsDescribed;
        var isFirstCheck = !allowsStale && _checkedViews.Add(table);
        if (isFirstCheck || _streamViews.GetValueOrDefault(table) is null)
            _streamViews[table] = await _streams.ReadAsync(table, allowsStale, cancellationToken).ConfigureAwait(false);

        return _streamViews[table] is not null;
    }

    private static string WithFixedTime(CatalogEntry view, DateTimeOffset now)
    {
        // DuckDB names a column without an alias after its expression, which changes here. The columns of a star may have moved.
        var names = view.ViewColumns?.Select(column => column.Key).ToList() ?? [];
        return names.TrueForAll(name => Fix(name) == name) ? Fix(view.ViewSql!)
            : SqlToken.Read(view.ViewSql!).Any(token => token.Is("*")) ? view.ViewSql!
            : $"FROM ({Fix(view.ViewSql!)}\n) AS fixed({string.Join(", ", names.Select(SqlText.Identifier))})";

        string Fix(string sql)
        {
            sql = FixedClock.Replace(sql, "current_timestamp", now, isKeyword: true);
            return FixedClock.Replace(FixedClock.Replace(sql, "now", now), "transaction_timestamp", now);
        }
    }

    private async Task<string> ViewAsync(CatalogEntry view, Scope scope, CancellationToken cancellationToken)
    {
        if (scope.Views.Count(name => name == view.Name) > 1)
            throw new TableException($"The view {view.Name} reads itself ({string.Join(" -> ", scope.Views)}). Replace one of them.");

        if (scope.Views.Length > MaxViewDepth || ++_viewUses > MaxViewUses)
        {
            throw new TableException(
                $"A query may nest views {MaxViewDepth} deep and use them {MaxViewUses} times. Store some of them as tables.");
        }

        var sql = _moment is null ? view.ViewSql! : WithFixedTime(view, _moment.Now);
        var question = new SqlQuestion(sql, new byte[sizeof(int)], view.ViewFolder ?? "", 0);
        var names = await _workers.AskAsync(question, request => request with { OnlyNames = true }, cancellationToken)
            .ConfigureAwait(false);
        var text = names.Kind == WorkerFrameKind.Names
            ? await BindAsync(question.Text, names, scope, cancellationToken).ConfigureAwait(false)
            : throw new TableException($"The view {view.Name} cannot be read: {Encoding.UTF8.GetString(names.Content)}");
        _views[view.Name] = question with { Text = text };
        return text;
    }

    private async Task<List<string>> ListAsync(QueryName name, CancellationToken cancellationToken)
    {
        if (SqlText.IsSameName(name.Function, "glob"))
            throw new StoreException("glob cannot list a store. Use cluster files ls, or cluster.Files.ListAsync in a program.");

        var paths = new List<string>();
        foreach (var given in name.Paths)
        {
            var path = StorePaths.IsStorePath(given)
                ? await _listing.AddAsync(given, name.Function, cancellationToken).ConfigureAwait(false)
                : given;

            // DuckDB's own listing would find only the links that are there.
            paths.AddRange(name.IsLeftToDuckDb && _inputs.Listings.TryGetValue(path, out var files) ? files : [path]);
        }

        return paths;
    }

    private TableException Opaque() => new(
        $"A query over stores, tables or views cannot call {_opaque}. Name each table in FROM, and give each path as a string literal "
        + "or a named parameter.");

    /// <summary>The context of a query: its enclosing views, the visible WITH names, and how the query around it uses it.</summary>
    private sealed record Scope(string[] Views, string[] Defined, bool IsDescribed, bool AllowsStale)
    {
        public QueryName Apply(QueryName name) =>
            name with { IsDescribed = IsDescribed || name.IsDescribed, AllowsStale = AllowsStale || name.AllowsStale };
    }
}
