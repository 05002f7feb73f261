using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>
/// Gives a query a view for each file, glob or folder that it names, and a macro for each call of <c>read_csv</c> or <c>read_json</c>
/// that follows the file rules. Other calls are left to DuckDB. One object serves all attempts at one query.
/// </summary>
/// <param name="request">The query.</param>
/// <param name="folder">A folder that is deleted after the query.</param>
/// <param name="copies">The worker's Parquet copies.</param>
internal sealed partial class QueryTables(WorkerRequest request, string folder, TextCopies copies)
{
    private const int MaxOptions = 32;

    private readonly HashSet<string> _inspectWhole = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Source> _sources = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, IReadOnlyList<FileGroup>> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<int, Source> _places = [];
    private readonly Dictionary<string, Dictionary<string, TypedColumn>> _types = new(StringComparer.Ordinal);

    /// <summary>The readings by inferred types in this attempt. Some have a converted copy, which must not be made twice.</summary>
    private readonly Dictionary<string, TableReading> _inferred = new(StringComparer.Ordinal);
    private UsedColumns? _columns;
    private bool _isEdited;

    /// <summary>The file groups of each table that is not left to DuckDB. Empty for a table that cannot be split across silos.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<FileGroup>> Groups => _groups;

    public IEnumerable<Source> Sources => _sources.Values;

    /// <summary>The first file of a table that has neither a header nor a row; null if there is no such table.</summary>
    public string? EmptyFile => _inferred.Values.FirstOrDefault(reading => reading.IsEmpty)?.Groups[0].Files[0];

    /// <summary>Whether some columns are read by the types of their targets.</summary>
    public bool HasTypes => _types.Count > 0;

    /// <summary>False once the query has failed to bind with edited types or options.</summary>
    public bool MayEdit { get; private set; } = true;

    public void BeginAttempt()
    {
        _types.Clear();
        _inferred.Clear();
    }

    public Source? SourceOf(JsonObject table) => TableUses.PlaceOf(table) is { } place ? _places.GetValueOrDefault(place) : null;

    /// <summary>Sets the types for the next <see cref="Create"/>.</summary>
    public void Retype(Source source, Dictionary<string, TypedColumn> types)
    {
        _types.Remove(source.Files.Key);
        if (types.Count > 0)
            _types[source.Files.Key] = types;
    }

    /// <summary>Returns how files are read, with other types than the inferred ones for some columns.</summary>
    public TableReading Read(DuckDBConnection database, FoundFiles files, Dictionary<string, TypedColumn>? types)
    {
        if (!_inferred.TryGetValue(files.Key, out var inferred))
        {
            var depth = _inspectWhole.Contains(files.Key) ? Inspection.Whole : request.IsTree ? Inspection.Sample : Inspection.Known;
            inferred = _inferred[files.Key] = TableReadings.Of(database, files, depth, folder, request.SpillBytes);
        }

        return types is null ? inferred : TableReadings.Of(
            database, files with { Types = types }, inferred.IsSampled ? Inspection.Sample : Inspection.Whole, folder, request.SpillBytes);
    }

    /// <summary>
    /// Returns whether the attempt must begin again, with all records of a JSON table inspected. Its typed reading checks no later ones.
    /// </summary>
    public bool InspectsMoreForTypes() => _sources.Values
        .Where(source => source is { Files.Function: not "read_csv", Reading.IsSampled: true } && _types.ContainsKey(source.Files.Key))
        .Any(source => _inspectWhole.Add(source.Files.Key));

    /// <summary>Returns whether the attempt must begin again, with all rows of all tables inspected.</summary>
    public bool InspectsAll() => _sources.Values.Any(source => source.Reading.IsSampled && _inspectWhole.Add(source.Files.Key));

    /// <summary>Returns whether the query should run again as it was written, so that an error quotes the user's text.</summary>
    public bool EditsLessAfter(DuckDBException failure)
    {
        var retries = MayEdit && _isEdited && failure.Message.Split(':')[0] is "Binder Error" or "Catalog Error" or "Parser Error";
        MayEdit &= !retries;
        return retries;
    }

    public void NoteEdit() => _isEdited = true;

    /// <summary>Creates the views and macros, and returns the text that reads them.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="text">The query.</param>
    /// <param name="uses">Its table and column references.</param>
    /// <param name="tables">The names of its tables that may be files.</param>
    /// <param name="parameters">Its values.</param>
    /// <exception cref="QueryException">A table cannot be read without a guess.</exception>
    public string Create(
        DuckDBConnection database, string text, TableUses uses, IReadOnlyList<string> tables, IReadOnlyList<DuckDBParameter> parameters)
    {
        // A long query is parsed again for each attempt, and would forget that it needs all columns.
        uses.Columns.NeedsAll |= _columns?.NeedsAll == true;
        _columns = uses.Columns;
        _sources.Clear();
        _groups.Clear();
        _places.Clear();
        var edits = new List<(TableUse Table, string Token)>();
        var assignments = new List<int>();
        var withNaN = new HashSet<int>();
        var named = uses.Tables.Where(table => table.Paths is null).ToLookup(table => table.Name);
        foreach (var name in tables.Union(uses.Tables.Where(table => table.IsQualified).Select(table => table.Name)))
        {
            // Names of views ignore case, and names of files do not.
            var view = _sources.ContainsKey(name) ? string.Create(CultureInfo.InvariantCulture, $"{name} {_sources.Count}") : name;
            if (FolderTables.Named(database, name) is not { } files)
                continue;

            if (!Add(database, uses, files, name, view, function: null))
            {
                withNaN.UnionWith(named[name].Where(_ => MayHideNaN(files)).Select(table => table.Place));
            }
            else
            {
                named[name].ToList().ForEach(table => _places[table.Place] = _sources[view]);
                edits.AddRange(named[name].Where(table => view != name || table.IsQualified || table.Alias is not null).Select(table =>
                    (table, SqlText.Quoted(table.IsArgument ? SqlText.Identifier(view) : view)
                        + (table.Alias is null ? "" : $" AS {SqlText.Identifier(table.Alias)}"))));
            }
        }

        foreach (var call in uses.Tables.Where(table => table.Paths is not null))
        {
            // A name of the same length keeps the marks in DuckDB's errors in place.
            var macro = string.Create(CultureInfo.InvariantCulture, $"{call.Name[..^2]}{_sources.Count:D2}");
            var key = string.Create(CultureInfo.InvariantCulture, $"{call.Name}@{call.Place}");
            var isComputed = call.Paths!.Contains((null, null));
            var paths = isComputed ? Computed(database, call, parameters) : [.. call.Paths!.SelectMany(path => Values(parameters, path))];
            var given = ReadOptions.Of(database, call.Call!, parameters);
            if (FolderTables.Given(database, FolderTables.PlainReader(call.Name)!, paths, given) is not { } files)
                continue;

            if (Add(database, uses, files, key, macro, call.Name))
            {
                _places[call.Place] = _sources[macro];
                edits.Add((call, macro));
                assignments.AddRange(Assignments(text, call));
            }
            else if (MayHideNaN(files))
            {
                withNaN.Add(call.Place);
            }
        }

        // The files of a call with options or a computed path were not inspected, so any of them may have NaN.
        var options = uses.Sources
            .Where(table => MayEdit && TableUses.PlaceOf(table) is { } place
                && (withNaN.Contains(place) || !uses.Tables.Any(use => use.Place == place)))
            .SelectMany(table => ParquetTable.ExpectNaN(text, table, uses)).ToList();
        _isEdited |= options.Count > 0;
        text = WithEquals(text, assignments);
        text = TableUses.Replace(text, [.. options, .. edits.Select(edit => (edit.Table.Place, (Func<string, string>)(_ => edit.Token)))]);

        // The parts of a split query select their files by the names of the links.
        var shown = request.IsTree ? text : LinkColumns.Show(database, text, uses, _sources.ContainsKey, parameters);
        var withFileName = _sources.Where(source => source.Value.HasFileName).Select(source => source.Key).ToHashSet();
        var hasHidden = withFileName.Count > 0 || shown != text;
        return hasHidden && uses.HasStar ? TableUses.HideColumns(database, shown, Hidden) : shown;

        IEnumerable<string> Hidden(JsonNode table) =>
            withFileName.Contains(TableUses.NameOf(table) ?? "") ? [TableUses.FileName] : LinkColumns.HiddenIn(table);

        bool MayHideNaN(FoundFiles files) => _inferred[files.Key] is { MayHideNaN: true };
    }

    /// <inheritdoc cref="UsedColumns.WidensAfter"/>
    public bool FetchesMoreAfter(DuckDBException failure) => _columns?.WidensAfter(failure) == true;

    /// <summary>
    /// Lets the tables that are single text files be read from their Parquet copies, and copies those that were read before.
    /// </summary>
    public void UseCopies(DuckDBConnection database)
    {
        foreach (var (name, source) in _sources)
        {
            if (source is { HasFileName: false, Reading: { IsCopy: false, Groups: [{ Files: [var file], Function: not "read_parquet" }] } }
                && !_types.ContainsKey(source.Files.Key)
                && copies.Find(database, file, source.Reading.Query(false), () => Rows(source, uses: null)) is { } copy)
            {
                Define(database, name, source, ParquetRows.Reading(database, [copy]));
            }
        }
    }

    /// <summary>
    /// Returns whether the query should run again, with all rows of a table inspected, because of a row beyond its sample.
    /// </summary>
    public bool InspectsMoreAfter(DuckDBException failure)
    {
        // All parts of a query must give the same types. The silo runs the query whole when a part fails.
        var mayNameLateKey = UnknownName().IsMatch(failure.Message);
        if (request.IsTree || !(mayNameLateKey || ColumnReading.IsRowFault(failure)))
            return false;

        var sampled = _sources.Values.Where(source => source.Reading.IsSampled && !_inspectWhole.Contains(source.Files.Key))
            .Where(source => !mayNameLateKey || source.Files.Function != "read_csv").ToList();
        var named = sampled.FindAll(source => source.Files.Files.Any(file => failure.Message.Contains(file, StringComparison.Ordinal)));
        _inspectWhole.UnionWith((named.Count > 0 ? named : sampled).Select(source => source.Files.Key));
        return sampled.Count > 0;
    }

    /// <inheritdoc cref="LateRows.Check"/>
    public void CheckLaterRows(DuckDBConnection database, CheckedQuery query, TableUses uses)
    {
        var sampled = Sources.Select(source => source.Reading)
            .Where(reading => reading.IsSampled && reading.ForAllColumns?.IsNeededBy(uses) != true).ToList();
        var rows = sampled.Count == 0 ? 0 : LateRows.MaxRowsRead(query, request, table => SourceOf(table) is not null);
        LateRows.Check(database, sampled.Where(one => rows > one.FirstRows).SelectMany(one => one.For(uses).Groups), request.Threads);
    }

    /// <summary>An error with the names that the user wrote.</summary>
    public string Explain(string error) => _sources.Where(source => source.Value.Function is not null)
        .Aggregate(error, (text, source) => text.Replace(source.Key, source.Value.Function, StringComparison.Ordinal));

    /// <summary>The positions of := and => in a call. A macro takes options only as expressions, which it ignores.</summary>
    private static IEnumerable<int> Assignments(string text, TableUse call)
    {
        var (start, depth) = (Encoding.UTF8.GetCharCount(Encoding.UTF8.GetBytes(text), 0, call.Place), 0);
        foreach (var token in SqlToken.Read(TableUses.Written(text, call.Call!)))
        {
            depth += token.Is("(") ? 1 : token.Is(")") ? -1 : 0;
            if (depth == 1 && text.AsSpan(start + token.Start) is [':', '=', ..] or ['=', '>', ..])
                yield return start + token.Start;
        }
    }

    private static string WithEquals(string text, List<int> assignments) =>
        assignments.Aggregate(text, (edited, at) => $"{edited[..at]}= {edited[(at + 2)..]}");

    /// <summary>The strings in a constant or a parameter. Any other value is an empty path, which leaves the call to DuckDB.</summary>
    private static IEnumerable<string> Values(IReadOnlyList<DuckDBParameter> parameters, (string? Constant, string? Parameter) given) =>
        (given.Constant ?? parameters
            .FirstOrDefault(one => one.ParameterName.Equals(given.Parameter, StringComparison.OrdinalIgnoreCase))?.Value) switch
        {
            string path => [path],
            IEnumerable<string?> paths => paths.Select(path => path ?? ""),
            _ => [""],
        };

    /// <summary>The value of a call's first argument. No paths leave the call to DuckDB.</summary>
    private static List<string> Computed(DuckDBConnection database, TableUse call, IReadOnlyList<DuckDBParameter> parameters)
    {
        var value = ReadOptions.Evaluate(database, call.Call!, [call.Call!["function"]!["children"]![0]!], parameters)[0];
        List<string> paths = value is JsonArray items ? [.. items.Select(item => $"{item}")] : [$"{value}"];
        return paths.Exists(StoreFiles.IsStorePath) ? [] : paths;
    }

    /// <summary>A macro reads a view, because its parameters would hide the columns and options of the same names.</summary>
    private static void Define(DuckDBConnection database, string name, Source source, string rows)
    {
        var view = SqlText.Identifier(source.Function is null ? name : $"cluster {name}");
        var ignored = string.Concat(Enumerable.Range(0, MaxOptions).Select(number => $", option{number} := NULL"));
        Database.Run(database, $"CREATE OR REPLACE TEMP VIEW {view} AS {rows}"
            + (source.Function is null ? "" : $";\nCREATE OR REPLACE TEMP MACRO {name}(paths{ignored}) AS TABLE FROM {view}"));
    }

    /// <summary>Defines a view or macro over files. Returns false if DuckDB reads them correctly without one.</summary>
    private bool Add(DuckDBConnection database, TableUses uses, FoundFiles files, string key, string name, string? function)
    {
        // Only a view can leave columns out, and a view lacks DuckDB's hidden columns.
        var isSparse = UsedColumns.AppliesTo(files.Function, files.Files) && !uses.Names("file_row_number") && !uses.Names("file_index");
        files = isSparse ? new FoundFiles(files.Function, files.Files, AreAsNamed: false) : files;
        if (!isSparse || uses.Names(TableUses.FileName))
            StoreFiles.Fetch(files.Files, without: isSparse ? null : []);

        if (files.Function != "read_parquet")
            TextFiles.Note(files.Files);

        var reading = Read(database, files, _types.GetValueOrDefault(files.Key));
        if (reading.IsDefault && files.AreAsNamed)
            return false;

        var hasFileName = uses.Names(TableUses.FileName) && !ResultColumns.Of(database, reading.Query(false), [])
            .Any(column => column.Name.Equals(TableUses.FileName, StringComparison.OrdinalIgnoreCase));
        var source = _sources[name] = new Source(files, reading, function, hasFileName);
        Define(database, name, source, uses.Columns.Select(database, files.Function, files.Files, Rows(source, uses)));
        if (!(reading.IsDefault && Directory.Exists(key)))
        {
            var isDivisible = reading is { IsDivisible: true, IsDefault: false } && reading.ForAllColumns?.IsNeededBy(uses) != true;
            _groups[key] = isDivisible ? reading.For(uses).Groups : [];
        }

        return true;
    }

    /// <summary>The rows of a table for a query, or for one that reads all of it.</summary>
    private string Rows(Source source, TableUses? uses) => source.Reading.ForAllColumns is { } all && (uses is null || all.IsNeededBy(uses))
        ? all.Query(folder, source.Reading.FileColumns(JsonTable.Detecting.File, source.HasFileName), uses)
        : source.Reading.For(uses).Query(source.HasFileName);

    [GeneratedRegex("^Binder Error: (Referenced column|Could not find key|Column .* (does not exist|not found)|.* does not have a column)")]
    private static partial Regex UnknownName();

    internal sealed record Source(FoundFiles Files, TableReading Reading, string? Function, bool HasFileName);
}
