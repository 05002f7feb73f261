using System.Text;
using System.Text.Json;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Runs one query.</summary>
internal static class QueryRun
{
    /// <summary>Returns the query's result or its error.</summary>
    public static WorkerFrame Answer(WorkerRequest request, string folder)
    {
        // Keep the files until any error message is built, because it may quote a line from one.
        using var stored = StoredRows.Prepare(request, folder);
        var tables = new QueryTables(request, stored.Folder, new TextCopies(folder, request.CopyBytes));
        TextFiles.BeginQuery();
        try
        {
            // Resolve relative paths against the caller's working directory, if it exists on this machine.
            Environment.CurrentDirectory = request.Inputs is { Files.Count: > 0 } ? request.InputFolder
                : Directory.Exists(request.Folder) ? request.Folder
                : Path.GetPathRoot(folder)!;
            while (true)
            {
                try
                {
                    var warnings = new HashSet<string>();
                    var answer = FileGrants.Run(request, () => Answer(request, folder, stored, tables, warnings));
                    return answer with { Warnings = [.. warnings] };
                }
                catch (DuckDBException failure)
                    when (tables.FetchesMoreAfter(failure) || tables.InspectsMoreAfter(failure) || tables.EditsLessAfter(failure))
                {
                    // The next attempt either succeeds or reports the faulty row.
                }
            }
        }
        catch (QueryException failure)
        {
            return Failure(failure.Message);
        }
        catch (DuckDBException failure)
        {
            return Failure(TextFiles.CauseOf(failure, request) ?? tables.Explain(FailureText.Of(failure.Message, request)));
        }
        catch (ArgumentException failure) when (failure.Message.StartsWith("Unrecognised type", StringComparison.Ordinal))
        {
            return Failure($"{failure.Message}. .NET has no such type: give the column as text, with column::VARCHAR.");
        }
    }

    private static WorkerFrame Answer(WorkerRequest request, string folder, StoredRows stored, QueryTables tables, HashSet<string> warnings)
    {
        using var database = Database.Open(request, folder);
        using var connection = database.Connect();
        var read = stored.Attach(connection);
        var answer = Answer(connection, request, stored, tables, warnings);
        read.Detach(connection);
        database.Keep();
        return answer;
    }

    private static WorkerFrame Answer(
        DuckDBConnection database, WorkerRequest request, StoredRows stored, QueryTables tables, HashSet<string> warnings)
    {
        var text = request.IsTree ? ParseTree.ToText(database, request.Text) : Statement.Limited(request.Text);
        var query = Statement.Check(database, text);
        var parameters = Parameters(request.Parameters)
            .Where(parameter => request is { IsTree: false, Inputs: null } || query.Parameters.Contains(parameter.ParameterName))
            .ToList();
        query.CheckParameters([.. parameters.Select(parameter => parameter.ParameterName)]);
        var uses = TableUses.Of(database, query, text);
        var finder = new NameFinder(text, uses, parameters);
        if ((request.ReportsNames || request.OnlyNames) && finder.Find(query) is var found
            && (request.OnlyNames || found.TableLists.Count > 0
                || found.Names.Any(name => name.Table is not null || name.Paths.Any(StoreFiles.IsStorePath))))
        {
            return new WorkerFrame(WorkerFrameKind.Names, JsonSerializer.SerializeToUtf8Bytes(found));
        }

        FolderTables.RefuseDeltaTables(database, request.IsTree ? [] : finder.UnlistedParquetPaths());
        FolderTables.RefuseOtherCase(database, request.IsTree ? [] : finder.UnlistedPaths());
        if (!request.IsTree)
            uses.RefuseCallsWithoutRules(database, parameters);

        var files = ViewTables.Create(database, request.Views, query.Tables.Where(name => CatalogTables.Find(name) is null));
        var written = text;
        string? typed, outdated;
        TargetTypes targets;
        do
        {
            tables.BeginAttempt();
            text = tables.Create(database, written, uses, files, parameters);
            StoreFiles.Fetch(finder.PathsLeftToDuckDb(tables).SelectMany(path => StoreFiles.List(path) ?? []));
            TextFiles.CheckCalls(database, uses.Sources.Where(source => tables.SourceOf(source) is null), parameters, request.Threads);
            outdated = NotedTypes.Refusal(database, text, query, uses, parameters, request.Views);
            targets = new TargetTypes(database, tables, written, parameters);
            DoubtfulWork.Refuse(request, query, uses, tables, targets, parameters);
            typed = targets.Choose(request, query, uses);
        }
        while (tables.InspectsMoreForTypes() || (outdated is not null && tables.InspectsAll()));

        if (targets.Refusal is { } refusal)
        {
            // A fault in the query can be the cause, so its error goes first.
            CatalogTables.Create(database, query.Tables, columns: null);
            ResultColumns.Of(database, text, parameters);
            throw new QueryException(refusal);
        }

        if (typed is not null)
        {
            tables.NoteEdit();
            query = Statement.Check(database, typed);
            uses = TableUses.Of(database, query, typed);
            text = tables.Create(database, typed, uses, files, parameters);

            // A view may have been described with the type that a file's column takes from a table's.
            outdated = outdated is null ? null : NotedTypes.Refusal(database, text, query, uses, parameters, request.Views);
        }

        if (outdated is not null)
            throw new QueryException(outdated);

        var copied = new CopiedColumns(database, query, uses, parameters);
        text = copied.Check(request, text, tables);

        // The silo that split a query has checked it.
        if (!request.IsTree)
            ComparisonCheck.Run(database, text, query, parameters, column => targets.IsEmpty(uses, column));

        if (request.AnalyseFrom < long.MaxValue)
            CatalogTables.Create(database, query.Tables, columns: null);

        if (request.Slice.Length > 0)
            SliceTable.Create(database, request, uses.Columns, stored.Folder);

        if (request.AnalyseFrom < long.MaxValue && query.Tree is { } tree && LargeQuery.Analyse(
            database, text, query with { Tree = uses.WithAliases(tree) }, uses, parameters, tables.Groups, request) is { } analysis)
        {
            // Only the slices of the divided table carry their types. A part infers those of any other table by itself.
            var obstacle = tables.HasTypes && uses.Sources.Count > 1 ? "it reads one of several tables by the types of its targets"
                : copied.Stored.Count > 0 ? "its columns keep their types from PostgreSQL"
                : null;
            analysis = analysis with { HasTargetTypes = tables.HasTypes, Obstacle = analysis.Obstacle ?? obstacle };
            return new WorkerFrame(WorkerFrameKind.Analysis, analysis.ToBytes());
        }

        if (request.IsTree && request.AnalyseFrom < long.MaxValue)
            return Failure("It cannot be analysed.");

        CatalogTables.Create(database, query.Tables, uses.Columns);
        StoreFiles.FetchNoted();
        tables.CheckLaterRows(database, query, uses);
        TextFiles.CheckCompressed(database, request.Threads);

        // A statement that writes converts its input anyway.
        if (request.Output.Length == 0)
            tables.UseCopies(database);

        ResultColumns.Check(database, text, parameters, request.Types);
        text = AsOfJoins.Guard(database, text);
        using var command = database.CreateCommand();
        parameters.ForEach(parameter => command.Parameters.Add(parameter));
        if (request.StoreAs.Count > 0)
            return new WorkerFrame(WorkerFrameKind.Stored, JsonSerializer.SerializeToUtf8Bytes(stored.Store(database, command, text)));

        if (request.Output.Length > 0)
            return new WorkerFrame(WorkerFrameKind.Table, OutputWriter.Write(database, command, text, request, stored, copied.Stored));

        command.CommandText = text;
        if (request.AsArrow)
        {
            // Without streaming: a stream of batches that ends with an error looks like one that is complete.
            return new WorkerFrame(WorkerFrameKind.Table, ArrowRows.Write(command, request.MaxRows, request.MaxResultBytes));
        }

        command.UseStreamingMode = true;
        try
        {
            return Rows(isWrapped: false);
        }
        catch (QueryException failure) when (failure.InnerException is InvalidCastException)
        {
            command.CommandText = NestedNulls.Wrap(text, ResultColumns.Of(database, text, parameters));
            return Rows(isWrapped: true);
        }

        WorkerFrame Rows(bool isWrapped)
        {
            using var reader = command.ExecuteReader();
            return new WorkerFrame(WorkerFrameKind.Table, TableWriter.Write(reader, request.MaxRows, request.MaxResultBytes, isWrapped));
        }
    }

    private static WorkerFrame Failure(string message) => new(WorkerFrameKind.Failure, Encoding.UTF8.GetBytes(message));

    private static IEnumerable<DuckDBParameter> Parameters(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        for (var left = reader.ReadInt32(); left > 0; left--)
        {
            yield return new DuckDBParameter(reader.ReadString(), SqlValues.Read(reader) switch
            {
                List<object?> list => ParameterList.Of(list),
                Dictionary<string, object?> =>
                    throw new QueryException("A map cannot be a parameter. Give its values as parameters of their own, or as JSON text."),
                var value => value,
            });
        }
    }
}
