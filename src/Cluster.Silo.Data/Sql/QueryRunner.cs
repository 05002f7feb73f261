using System.Globalization;
using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Parts;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Sql;

/// <summary>Runs a query on this silo, or on several if its input is large and it can be split.</summary>
internal sealed class QueryRunner(
    QueryWorkers workers, SiloCalls<ISqlPartHost> hosts, RowsFetcher fetcher, IOptions<ClusterSqlOptions> options, ILocalSiloDetails silo,
    TimeProvider time, Func<QueryBinder> newBinder, SplitChooser chooser)
{
    private const int MaxShown = 300;

    /// <summary>Each part's message has the list of all the query's files in stores.</summary>
    private const int MaxInputBytes = 32 << 20;

    private const string Whole = "One silo ran the query: ";

    /// <exception cref="OperationCanceledException">The query was canceled, or the silo is stopping.</exception>
    public Task<SqlAnswer> RunAsync(SqlQuestion question, CancellationToken cancellationToken) =>
        RunAsync(question, write: null, target: null, cancellationToken);

    /// <summary>Runs the query of a statement, whose parts may write its rows.</summary>
    public async Task<SqlAnswer> RunAsync(
        SqlQuestion question, SharedWrite? write, ChangeTarget? target, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        var answer = await AnswerAsync(question, write, target, cancellationToken).ConfigureAwait(false);
        var duration = time.GetElapsedTime(start);
        var plan = answer.Plan is { Parts.Count: 0 } whole
            ? whole with { Parts = [new SqlPlanPart(silo.Name, "all", duration)] }
            : answer.Plan;
        return answer with { Silo = silo.Name, Duration = duration, Plan = plan };
    }

    private async Task<SqlAnswer> AnswerAsync(
        SqlQuestion question, SharedWrite? write, ChangeTarget? target, CancellationToken cancellationToken)
    {
        var silos = hosts.ActiveMembers;
        var from = DivideFrom(silos, question).Bytes;
        var frame = await workers.AskAsync(question, request => request with { AnalyseFrom = from, ReportsNames = true }, cancellationToken)
            .ConfigureAwait(false);
        if (frame.Kind != WorkerFrameKind.Names)
            return await AnswerAsync(question, write, frame, silos, cancellationToken).ConfigureAwait(false);

        BoundQuery bound;
        try
        {
            bound = await newBinder().For(target).BindAsync(question, frame, cancellationToken).ConfigureAwait(false);
            await CheckViewsAsync(bound, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ClusterException or StoreException or TableException)
        {
            return Answer(QueryWorkers.Failure(e.Message), $"{Whole}its tables cannot be read.");
        }

        var answer = bound.StreamViews.Count > 0
            ? Answer(await AskWithViewsAsync(bound, cancellationToken).ConfigureAwait(false), $"{Whole}it reads a stream's view.")
            : await AnswerAsync(bound.Question, write, null, silos, cancellationToken).ConfigureAwait(false);
        var inputs = bound.Question.Inputs ?? new();
        return answer with
        {
            Plan = answer.Plan! with
            {
                Reason = inputs.Show(answer.Plan.Reason) + bound.Notes,
                Parts = answer.Plan.Parts.Select(part => part with { Reads = inputs.Show(part.Reads) }).ToArray(),
            },
            ReadsTables = bound.Question.Inputs?.Tables.Count > 0,
            Warnings = [.. answer.Warnings ?? [], .. bound.Warnings],
            Error = answer.Error is { } error && bound.Question.Text != question.Text
                ? MarkedPlace.Move(error, question.Text)
                : answer.Error,
        };
    }

    /// <summary>Answers a query whose names are resolved, from the worker's first reply if there has been one.</summary>
    private async Task<SqlAnswer> AnswerAsync(
        SqlQuestion question, SharedWrite? write, WorkerFrame? reply, IReadOnlyList<ClusterMember> silos,
        CancellationToken cancellationToken)
    {
        var (from, undivided) = DivideFrom(silos, question);
        var frame = reply
            ?? await workers.AskAsync(question, request => request with { AnalyseFrom = from }, cancellationToken).ConfigureAwait(false);
        if (frame.Kind != WorkerFrameKind.Analysis)
            return Answer(frame, undivided is null ? "One silo ran the query." : $"{Whole}{undivided}.");

        var query = QueryAnalysis.Read(frame.Content) with { IsWritten = write is not null };
        PresentTime.Fix(query, time.GetUtcNow());
        var local = LocalInputs.Of(query, question.Folder);

        var (split, obstacle) = await chooser.SplitAsync(question, query, silos, from, cancellationToken).ConfigureAwait(false);
        if (split is { SharedSteps: [.., { GivesResult: true } last] } && write?.CanWrite(last, split.Merge) == false)
        {
            obstacle = "it sorts, limits or deduplicates the rows that it writes, or its file cannot be made of pieces";
        }
        else if (split is not null && await chooser.ChooseAsync(split, question, cancellationToken).ConfigureAwait(false) is { } chosen)
        {
            chosen = chosen with { LocalInputs = local };
            (var answer, obstacle) = await RunAsync(chosen, question, write, silos, cancellationToken).ConfigureAwait(false);
            if (answer is not null)
            {
                // The warnings come from the analysis, which inspected the files. The parts read only slices.
                return answer with { Warnings = frame.Warnings?.ToArray() };
            }

            // Fall back to the original query, which either succeeds or reports its own error.
            var error = obstacle!.Split('\n')[0];
            obstacle = $"its parts gave no answer ({(error.Length > MaxShown ? $"{error[..MaxShown]}..." : error)})";
        }
        else if (split is not null)
        {
            obstacle = "its conditions leave too few rows to divide its tables by the key that joins them";
        }

        frame = await workers.AskAsync(question, request => request, cancellationToken).ConfigureAwait(false);
        return Answer(frame, $"{Whole}{obstacle}.");
    }

    /// <summary>
    /// Binds each view alone. As a subquery, it could resolve a missing column in the outer query, or a missing file in that query's
    /// folder.
    /// </summary>
    private async Task CheckViewsAsync(BoundQuery query, CancellationToken cancellationToken)
    {
        foreach (var (name, view) in query.Views)
        {
            var question = new SqlQuestion($"DESCRIBE ({view.Text}\n)", query.Question.Parameters, view.Folder, MaxRows: 1)
            {
                Inputs = query.Question.Inputs!.WithoutRows(),
            };
            var frame = await AskWithViewsAsync(query with { Question = question }, cancellationToken).ConfigureAwait(false);
            if (QueryWorkers.Answer(frame).Error is { } error)
                throw new TableException($"The view {name} cannot be read: {error.Split("\n\nLINE ")[0]}");
        }
    }

    /// <summary>Runs a query with the rows of the streams' views that it names.</summary>
    private Task<WorkerFrame> AskWithViewsAsync(BoundQuery query, CancellationToken cancellationToken)
    {
        var tables = query.StreamViews;
        return workers.UseAsync(query.Question, AskAsync, QueryWorkers.Failure, cancellationToken);

        async Task<WorkerFrame> AskAsync(QueryWorker worker, WorkerRequest request, CancellationToken stop)
        {
            var folder = Directory.CreateDirectory(Path.Combine(worker.Folder, WorkerRequest.StoredFolder)).FullName;
            var files = tables.Select((table, i) => new ViewFile(
                    table.Name, table.Columns, Path.Combine(folder, $"view-{i}.json"), JsonSerializer.Serialize(table.SourceTypes ?? [])))
                .ToList();
            await Task.WhenAll(files.Zip(tables, (file, table) => File.WriteAllBytesAsync(file.Path, table.Lines, stop)))
                .ConfigureAwait(false);
            return await worker.AskAsync(request with { Views = files }, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Runs a split query. If a silo that holds its rows is lost, retries without that silo.</summary>
    private async Task<(SqlAnswer? Answer, string? Obstacle)> RunAsync(
        SplitQuery split, SqlQuestion question, SharedWrite? write, IReadOnlyList<ClusterMember> silos, CancellationToken cancellationToken)
    {
        // The first silos take the parts. Rotate by table name, so that small tables spread across silos but still hit their caches.
        var first = split.What.Sum(letter => letter) % silos.Count;
        silos = [.. silos.Skip(first), .. silos.Take(first)];
        while (true)
        {
            var run = new SplitRun(split, question, hosts, fetcher, workers, options.Value, time, write);
            var end = await run.RunAsync(silos, cancellationToken).ConfigureAwait(false);
            if (run.Lost is not { } lost)
                return end;

            silos = [.. silos.Where(member => !member.SiloAddress.Equals(lost))];
        }
    }

    /// <summary>The minimum size at which a table is split, and the reason to report for smaller ones.</summary>
    private (long Bytes, string? Reason) DivideFrom(IReadOnlyList<ClusterMember> silos, SqlQuestion question)
    {
        if (silos.Count < 2)
            return (long.MaxValue, null);

        if (options.Value.SplitBytes is null && silos.Select(member => member.SiloAddress.Endpoint.Address).Distinct().Count() == 1)
            return (long.MaxValue, "all run on the same machine");

        if (question.Inputs?.ToBytes().Length > MaxInputBytes)
            return (long.MaxValue, "the list of its files is too long to send to other silos");

        var bytes = options.Value.SplitBytes ?? SplitChooser.MinBytesToDivide;
        return (bytes, string.Create(CultureInfo.InvariantCulture, $"none of its tables has {bytes >> 20:N0} MiB that can be divided"));
    }

    private static SqlAnswer Answer(WorkerFrame frame, string reason) => QueryWorkers.Answer(frame) with { Plan = new SqlPlan(reason, []) };
}
