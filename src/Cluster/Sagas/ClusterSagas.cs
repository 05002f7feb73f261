using Cluster.Client;
using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Transactions;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Running;
using Orleans.Serialization;

namespace Cluster.Sagas;

/// <summary>
/// Starts, finds and manages sagas and try-confirm-cancel transactions.
/// <code>
/// var trip = await cluster.Sagas.StartAsync("TripSaga", "trip-42", new Trip { Traveller = "Ada" });
/// var result = await trip.WaitAsync&lt;Trip&gt;();
/// </code>
/// The saga classes (<see cref="Saga{TState}"/>) run on the silos. All calls except interventions are safe to retry, and are retried
/// automatically if a silo fails before it replies.
/// </summary>
public sealed partial class ClusterSagas
{
    /// <summary>The first part of the key of an outbox message that starts a saga.</summary>
    private const string StartKey = "saga";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    private readonly IGrainFactory _grains;
    private readonly ClusterRegisters _registers;
    private readonly string? _seen;

    /// <summary>Running sagas slow down the starts, so this queue limits them too.</summary>
    private readonly Admission _starts;

    internal ClusterSagas(IGrainFactory grains, ClusterRegisters registers) =>
        (_grains, _registers, _starts) = (grains, registers, registers.CreateAdmission(firstLimit: 32));

    private ClusterSagas(ClusterSagas all, string? seen) =>
        (_grains, _registers, _starts, _seen) = (all._grains, all._registers, all._starts, seen);

    internal Serializer Serializer => _registers.Serializer;

    private IEnumerable<ISagaShardGrain> Shards =>
        Enumerable.Range(0, SagaShards.Count).Select(shard => _grains.GetGrain<ISagaShardGrain>(shard));

    /// <summary>
    /// Starts a saga. When the call returns, the saga is durable: it ends completed or compensated even if silos or the caller fail. If a
    /// saga with this ID already exists, the call starts nothing, ignores the state, and returns a handle whose
    /// <see cref="SagaHandle.IsNew"/> is false.
    /// </summary>
    /// <remarks>
    /// In the code of a transaction, the saga starts if and only if the transaction commits. Its state then counts toward the transaction's
    /// messages, and the handle can be used once <c>RunAsync</c> has returned.
    /// </remarks>
    /// <param name="kind">The name of the saga class. See <see cref="Saga.Name"/>.</param>
    /// <param name="sagaId">
    /// The ID of the saga: 1 to 128 letters, digits, <c>-</c>, <c>_</c>, <c>.</c>, <c>:</c> or <c>@</c>. The IDs of ended sagas are kept
    /// for <c>Cluster:Sagas:KeepFor</c>, 30 days by default.
    /// </param>
    /// <param name="state">The initial state, which must be of the saga's state type.</param>
    /// <param name="cancellationToken">Cancels the wait. The saga may still have been accepted.</param>
    /// <exception cref="ArgumentException">
    /// No silo has this kind of saga, the ID belongs to a saga of another kind, or the state has the wrong type or is too large.
    /// </exception>
    /// <exception cref="ClusterUnreachableException">No silo answers, or the cluster is overloaded. Nothing was started.</exception>
    /// <exception cref="OutcomeUnknownException">The saga may have started. It is safe to start it again.</exception>
    /// <exception cref="RegisterQuotaException">The silos' registers are over their quota. Nothing was started.</exception>
    /// <exception cref="InvalidOperationException">The current transaction is read-only, or was begun by this grain's caller.</exception>
    public Task<SagaHandle> StartAsync<TState>(string kind, string sagaId, TState state, CancellationToken cancellationToken = default)
        where TState : class
    {
        ArgumentNullException.ThrowIfNull(state);
        return StartAsync(sagaId, new SagaStart(kind, NewRequest(), TypedValue.Write(Serializer, state), null), cancellationToken);
    }

    /// <summary>Starts a saga with an initial state given as JSON (camel case, enums by name).</summary>
    /// <inheritdoc cref="StartAsync"/>
    public Task<SagaHandle> StartFromJsonAsync(string kind, string sagaId, string json, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(json);
        return StartAsync(sagaId, new SagaStart(kind, NewRequest(), null, json), cancellationToken);
    }

    /// <summary>Gets a handle to a saga by its ID. Does not contact the cluster.</summary>
    /// <exception cref="ArgumentException">The string is not a valid saga ID.</exception>
    public SagaHandle Get(string sagaId) => new(this, _grains, SagaNames.CheckedId(sagaId), isNew: false) { Seen = _seen };

    /// <summary>Lists sagas without their state data. Unfinished sagas come first, and each group is ordered newest first.</summary>
    /// <param name="limit">The maximum number of results, from 1 to 10,000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<SagaStatus>> ListAsync(int limit = 100, CancellationToken cancellationToken = default)
    {
        CheckLimit(limit);
        var shards = await AskShardsAsync(shard => shard.ListAsync(limit, cancellationToken), cancellationToken).ConfigureAwait(false);
        return await Task
            .WhenAll(InOrder(shards.SelectMany(shard => shard), null).Take(limit).Select(entry => StatusAsync(entry, cancellationToken)))
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Finds the sagas that match a filter, without their state data. The silos apply the filter. Unfinished sagas come first, and each
    /// group is ordered newest first.
    /// </summary>
    /// <param name="filter">The conditions to match.</param>
    /// <param name="limit">The maximum number of results, from 1 to 10,000. The total still counts all matches.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<SagaList> FindAsync(SagaFilter filter, int limit = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        CheckLimit(limit);
        var shards = await AskShardsAsync(shard => shard.FindAsync(filter, limit, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        var total = shards.Sum(shard => shard.Total);
        var endedSince = filter.MayHaveEnded && shards.Max(shard => shard.EndedSince) is { } since && !(filter.From >= since)
            ? since
            : (DateTimeOffset?)null;
        var listed = InOrder(shards.SelectMany(shard => shard.Entries), filter.Text).Take(limit).ToList();
        var statuses = await Task.WhenAll(listed.Select(entry => StatusAsync(entry, cancellationToken))).ConfigureAwait(false);

        // A saga's state may have changed since its shard responded.
        List<SagaStatus> sagas = [.. statuses.Where(filter.Matches)];
        total -= statuses.Length - sagas.Count;
        bool IsUnlistedId(string text) => SagaNames.IsId(text) && !listed.Exists(entry => entry.Id == text);
        if (endedSince is not null && filter.Text is { } id && IsUnlistedId(id)
            && await _grains.GetGrain<ISagaGrain>(id).GetStatusAsync(null, TimeSpan.Zero, cancellationToken)
                .ConfigureAwait(false) is { } unlisted
            && filter.Matches(unlisted))
        {
            sagas.Insert(0, unlisted.Summary());
            total++;
        }

        return new SagaList(sagas, total, endedSince);
    }

    /// <summary>Lists the kinds of sagas that at least one silo can run.</summary>
    public Task<IReadOnlyList<SagaKind>> ListKindsAsync(CancellationToken cancellationToken = default) =>
        _grains.GetGrain<ISagaShardGrain>(0).ListKindsAsync(cancellationToken);

    /// <summary>Sorts a list: an exact ID match first, then unfinished sagas, then the rest. Each group is newest first.</summary>
    internal static IEnumerable<SagaEntry> InOrder(IEnumerable<SagaEntry> entries, string? id) => entries
        .OrderByDescending(entry => entry.Id == id)
        .ThenBy(entry => entry.State is not (SagaState.Running or SagaState.Compensating))
        .ThenByDescending(entry => entry.StartedAt);

    private static void CheckLimit(int limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, 10_000);
    }

    internal static string NewRequest() => Guid.NewGuid().ToString("N")[..12];

    private async Task<SagaHandle> StartAsync(string sagaId, SagaStart start, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(start.Kind);
        SagaNames.CheckedId(sagaId);
        var saga = _grains.GetGrain<ISagaGrain>(sagaId);
        if (TransactionScope.FindActive() is not { } scope)
            return new SagaHandle(this, _grains, sagaId, await StartInTurnAsync(sagaId, start, cancellationToken).ConfigureAwait(false));

        // A start that can never succeed must fail now, while the transaction can still abort.
        bool isNew;
        try
        {
            isNew = await SagaMoves.FollowAsync(() => saga.CheckStartAsync(start, cancellationToken)).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsUnanswered(failure, cancellationToken) || failure is OutcomeUnknownException)
        {
            // The check has no effect, so the transaction is retried as after any lost call.
            scope.MarkForAbort(AbortCause.SessionLost);
            throw;
        }

        var transaction = new ClusterTransaction(scope, cancellationToken);
        transaction.Send(new CommittedStart(sagaId, start), $"{StartKey}/{sagaId}/{start.Request}");
        transaction.NonGrain.Observe(new StartAfterCommit(saga, start));
        return new SagaHandle(this, _grains, sagaId, isNew);
    }

    private async Task<bool> StartInTurnAsync(string sagaId, SagaStart start, CancellationToken cancellationToken)
    {
        if (!await _starts.EnterAsync(StartTimeout, cancellationToken).ConfigureAwait(false))
            throw new ClusterUnreachableException($"Nothing happened: the saga {sagaId} did not start. {Admission.Explain("sagas")}");
        var admittedAt = _starts.BeginMeasuring();
        try
        {
            var saga = _grains.GetGrain<ISagaGrain>(sagaId);
            return await SagaMoves.FollowAsync(() => saga.StartAsync(start, cancellationToken)).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsUnanswered(failure, cancellationToken))
        {
            throw new OutcomeUnknownException($"The saga {sagaId} may have started. It is safe to start it again.", failure);
        }
        finally
        {
            _starts.EndMeasuring(admittedAt);
            _starts.Leave();
        }
    }

    /// <summary>Recognizes Orleans' exceptions, which reach a caller in a silo.</summary>
    /// <summary>Asks each shard of the index, once that has the sagas which were started before this call.</summary>
    private async Task<T[]> AskShardsAsync<T>(Func<ISagaShardGrain, Task<T>> ask, CancellationToken cancellationToken)
    {
        await Shards.First().FlushAsync(cancellationToken).ConfigureAwait(false);
        return await Task.WhenAll(Shards.Select(ask)).ConfigureAwait(false);
    }

    private static bool IsUnanswered(Exception failure, CancellationToken cancellationToken) =>
        failure is TimeoutException || FailoverFilter.IsUndelivered(failure, cancellationToken);

    /// <summary>Gets the summary of a settled saga from its index entry, and of any other saga from its grain.</summary>
    private async Task<SagaStatus> StatusAsync(SagaEntry entry, CancellationToken cancellationToken)
    {
        if (entry.IsSettled)
            return entry.Status;
        var live = await _grains.GetGrain<ISagaGrain>(entry.Id).GetStatusAsync(null, TimeSpan.Zero, cancellationToken)
            .ConfigureAwait(false);
        return live?.Summary() ?? entry.Status;
    }
}
