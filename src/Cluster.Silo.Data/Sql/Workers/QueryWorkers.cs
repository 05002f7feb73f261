using System.Text;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Sql.Workers;

/// <summary>
/// This silo's pool of query workers. Each runs one query at a time, so a query that exhausts or crashes its process affects no other, and
/// cancellation can kill the process. Healthy workers are reused.
/// </summary>
internal sealed class QueryWorkers(
    IOptions<ClusterSqlOptions> options, TimeProvider time, FileGuard? files = null, FileStores? stores = null, FileCache? cache = null)
    : IDisposable
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    private readonly ClusterSqlOptions _options = options.Value;
    private readonly SemaphoreSlim _places = new(options.Value.Queries);
    private readonly List<QueryWorker> _idle = [];
    private readonly CancellationTokenSource _closing = new();
    private int _running;

    /// <summary>The number of running queries.</summary>
    public int Running => Volatile.Read(ref _running);

    /// <summary>The number of idle workers.</summary>
    public int Idle
    {
        get
        {
            lock (_idle)
                return _idle.Count;
        }
    }

    /// <summary>Runs a query and returns its table or its error.</summary>
    /// <exception cref="OperationCanceledException">The query was canceled, or the silo is stopping. The worker is killed.</exception>
    public async Task<SqlAnswer> RunAsync(SqlQuestion question, CancellationToken cancellationToken) =>
        Answer(await AskAsync(question, request => request, cancellationToken).ConfigureAwait(false));

    /// <summary>Converts a worker's table or failure frame to an answer.</summary>
    public static SqlAnswer Answer(WorkerFrame frame) =>
        frame.Kind == WorkerFrameKind.Table
            ? new SqlAnswer(frame.Content, null) { Warnings = frame.Warnings?.ToArray() }
            : new SqlAnswer(null, Encoding.UTF8.GetString(frame.Content));

    /// <summary>Sends a request to a worker. Returns its response, or a failure frame if it does not respond.</summary>
    /// <param name="question">The query.</param>
    /// <param name="asked">Adapts the default request for the query.</param>
    /// <param name="cancellationToken">Kills the worker.</param>
    /// <exception cref="OperationCanceledException">The query was canceled, or the silo is stopping.</exception>
    public Task<WorkerFrame> AskAsync(
        SqlQuestion question, Func<WorkerRequest, WorkerRequest> asked, CancellationToken cancellationToken) =>
            UseAsync(question, (worker, request, stop) => worker.AskAsync(asked(request), stop), Failure, cancellationToken);

    /// <summary>Runs a callback with exclusive use of a worker.</summary>
    /// <param name="question">The query.</param>
    /// <param name="work">Receives the worker, the default request, and a token that enforces the query's time limit.</param>
    /// <param name="failure">Creates the result from the error message if the worker fails.</param>
    /// <param name="cancellationToken">Kills the worker.</param>
    /// <exception cref="OperationCanceledException">The query was canceled, or the silo is stopping.</exception>
    public async Task<T> UseAsync<T>(
        SqlQuestion question,
        Func<QueryWorker, WorkerRequest, CancellationToken, Task<T>> work,
        Func<string, T> failure,
        CancellationToken cancellationToken)
    {
        await _places.WaitAsync(cancellationToken).ConfigureAwait(false);
        Interlocked.Increment(ref _running);
        using var limit = new CancellationTokenSource(_options.TimeLimit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token, _closing.Token);
        QueryWorker? worker = null;
        try
        {
            worker = Take() ?? QueryWorker.Start(_options.Worker, CreateFiles());
            var result = await work(worker, Request(question), either.Token).ConfigureAwait(false);

            // A cancellation just after the response kills the process, which may still look alive to the next query.
            if (!either.IsCancellationRequested)
            {
                Return(worker);
                worker = null;
            }

            return result;
        }
        catch (OperationCanceledException)
            when (limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested && !_closing.IsCancellationRequested)
        {
            return failure(
                $"The query was stopped after {_options.TimeLimit}, the longest that one may run "
                + $"({ClusterSqlOptions.SectionName}:{nameof(ClusterSqlOptions.TimeLimit)}).");
        }
        catch (WorkerFailedException e)
        {
            return failure(e.Message);
        }
        finally
        {
            worker?.Dispose();
            Interlocked.Decrement(ref _running);
            _places.Release();
        }
    }

    private WorkerFiles? CreateFiles() => stores is null || cache is null ? null : new WorkerFiles(stores, cache);

    public void Dispose()
    {
        _closing.Cancel();
        lock (_idle)
        {
            _idle.ForEach(worker => worker.Dispose());
            _idle.Clear();
        }
    }

    public static WorkerFrame Failure(string message) => new(WorkerFrameKind.Failure, Encoding.UTF8.GetBytes(message));

    private WorkerRequest Request(SqlQuestion question) => new()
    {
        Text = question.Text,
        Folder = question.Folder,
        Inputs = question.Inputs,
        Parameters = question.Parameters,
        AsArrow = question.AsArrow,
        Output = question.Output ?? "",
        DecimalColumns = question.DecimalColumns ?? [],
        MaxRows = question.MaxRows,
        MaxResultBytes = _options.MaxResultBytes,
        MemoryBytes = _options.MemoryBytes,
        SpillBytes = _options.SpillBytes,
        CopyBytes = _options.CopyBytes,
        FewRows = _options.FewRows,
        Threads = _options.Threads,
        Folders = [.. _options.Folders.Select(Path.GetFullPath)],
        FileFolders = files?.Folders ?? [],
        Protected = files?.Protected ?? [],
    };

    private QueryWorker? Take()
    {
        lock (_idle)
        {
            while (_idle.Count > 0)
            {
                var worker = _idle[^1];
                _idle.RemoveAt(_idle.Count - 1);
                if (worker.IsAlive)
                    return worker;

                worker.Dispose();
            }

            return null;
        }
    }

    private void Return(QueryWorker worker)
    {
        lock (_idle)
        {
            if (_closing.IsCancellationRequested)
            {
                worker.Dispose();
                return;
            }

            _idle.Add(worker);
        }

        _ = EndWhenIdleAsync(worker, worker.Queries);
    }

    private async Task EndWhenIdleAsync(QueryWorker worker, int queries)
    {
        await Task.Delay(IdleTimeout, time).ConfigureAwait(false);
        lock (_idle)
        {
            var staysWarm = _options.KeepWorker && _idle.Count == 1;
            if (worker.Queries == queries && !staysWarm && _idle.Remove(worker))
                worker.Dispose();
        }
    }
}
