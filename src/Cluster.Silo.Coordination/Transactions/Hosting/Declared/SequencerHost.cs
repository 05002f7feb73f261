using System.Collections.Immutable;
using Cluster.Messaging;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Declared;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Watching;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>Drives a sequencer with requests, responses and timer ticks, and sends its messages. Thread-safe.</summary>
internal sealed class SequencerHost : IDisposable
{
    private const int MaxKept = 100_000;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(10);

    private readonly SequencerServices _services;
    private readonly BatchSequencer _sequencer;
    private readonly Lock _gate = new();
    private readonly Dictionary<(long Session, long Number), string> _callers = [];
    private readonly Dictionary<string, string> _routes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _silos = new(StringComparer.Ordinal);
    private readonly Dictionary<(TransactionId, string, int), DeclaredItem> _asked = [];
    private readonly ITimer _timer;
    private readonly ITimer _gathering;
    private TimeSpan _gathersUntil = TimeSpan.MinValue;
    private bool _isTicking;
    private bool _isRetired;

    public SequencerHost(string home, SequencerServices services)
    {
        _services = services;
        _sequencer = new BatchSequencer(Id, home, new BatchSequencerSettings { RememberFor = services.RememberFor }, watch: services.Watch)
        {
            MayBorrow = services.MayBorrow,
        };
        _timer = services.Time.CreateTimer(_ => HostWork.Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _gathering = services.Time.CreateTimer(_ => HostWork.Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The coordinator ID in this sequencer's transaction IDs.</summary>
    public long Id { get; } = Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Accepts a process's transactions. The results are sent to <paramref name="route"/>.</summary>
    public void Submit(string route, DeclaredSubmission submission)
    {
        if (submission.Session == 0)
        {
            Do(() =>
            {
                var request = new DeclaredRequest(0, submission.Token, null);
                _callers[request.Key] = route;
                _sequencer.Submit([request], 0, DeclaredAcknowledgement.None, _services.Now);
            });
            return;
        }

        var requests = new List<DeclaredRequest>(submission.Calls.Length);
        foreach (var call in submission.Calls)
        {
            try
            {
                requests.Add(new DeclaredRequest(submission.Session, call.Number, new DeclaredProcedure(
                    _services.Serializer.Deserialize<DeclaredCode>(call.Code)!, _services.Serializer)));
            }
#pragma warning disable CA1031 // The caller gets the error, and the other transactions must still run.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                var why = DeclaredProcedure.Text(
                    $"The silo {_services.Silo} can't read this declared transaction: "
                    + $"{failure.Message} Silos run the declared transactions of assemblies that they have loaded.");
                requests.Add(new DeclaredRequest(submission.Session, call.Number, new ImpossibleTransaction(why)));
            }
        }

        Do(() =>
        {
            foreach (var request in requests)
                _callers[request.Key] = route;
            _sequencer.Submit(
                requests, submission.Session, new DeclaredAcknowledgement(submission.Through, [.. submission.Open]), _services.Now);
        });
    }

    /// <inheritdoc cref="BatchSequencer.Recall"/>
    public void Recall(long startedAt) => Do(() => _sequencer.Recall(startedAt, _services.Now));

    /// <summary>Receives responses from participants.</summary>
    public void Receive(IReadOnlyList<ParticipantAnswer> answers) => Do(() =>
    {
        var replies = new List<ParticipantReply>(answers.Count);
        foreach (var answer in answers)
            Receive(answer, replies);
        _sequencer.Receive(replies, _services.Now);
    });

    /// <summary>Aborts the batches that have not started to commit. Their callers retry.</summary>
    public void Dispose()
    {
        Do(() => _sequencer.Retire(_services.Now));
        lock (_gate)
        {
            _isRetired = true;
            _timer.Dispose();
            _gathering.Dispose();
        }
    }

    private void Receive(ParticipantAnswer answer, List<ParticipantReply> replies)
    {
        if (answer.Route is { } route)
            _routes[answer.Participant] = route;
        if (answer.Silo is { } silo)
            _silos[answer.Participant] = silo;
        DeclaredItem? item = answer.Operation is { } operation
            && _asked.Remove((answer.Transaction, answer.Participant, operation), out var asked)
            ? asked
            : null;
        if (answer.Refusal is null)
            replies.Add(answer.ToReply());
        else if (item is { } refused)
            _sequencer.Refuse(answer.Transaction, refused, DeclaredProcedure.Text(answer.Refusal), _services.Now);
    }

    private void Tick() => Do(() =>
    {
        Limit(_callers);
        Limit(_asked);
        Limit(_routes);
        Limit(_silos);
        _sequencer.Tick(_services.Now);
    });

    /// <summary>Bounds a table, since lost messages leave entries in it. A caller whose entry is dropped retries.</summary>
    private static void Limit<TKey, TValue>(Dictionary<TKey, TValue> table) where TKey : notnull
    {
        if (table.Count > MaxKept)
            table.Clear();
    }

    private void Do(Action step)
    {
        IReadOnlyList<CoordinatorEffect> effects;
        List<(string Route, DeclaredAnswer Answer)> answers = [];
        List<(string? Route, ParticipantCall Call)> calls = [];
        lock (_gate)
        {
            if (_isRetired)
                return;
            step();
            effects = _sequencer.TakeEffects();
            foreach (var effect in effects)
            {
                if (effect is SendEffect send)
                    calls.Add((RouteOf(send), ParticipantCall.Of(send.Participant, send.Request, asker: null, _silos.GetValueOrDefault)));
            }

            foreach (var result in _sequencer.TakeAnswers())
            {
                if (_callers.Remove((result.Session, result.Number), out var route))
                    answers.Add((route, new DeclaredAnswer(result.Session, result.Number, result.Kind, result.Value)));
            }

            if (_sequencer.IsIdle)
            {
                _callers.Clear();
                _asked.Clear();
            }

            if (_sequencer.GathersUntil > _gathersUntil)
            {
                _gathersUntil = _sequencer.GathersUntil;
                var wait = _gathersUntil - _services.Now;
                _gathering.Change(TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling(wait.TotalMilliseconds))), Timeout.InfiniteTimeSpan);
            }

            if (_isTicking == _sequencer.IsIdle)
            {
                _isTicking = !_sequencer.IsIdle;
                _timer.Change(_isTicking ? TickInterval : Timeout.InfiniteTimeSpan, _isTicking ? TickInterval : Timeout.InfiniteTimeSpan);
            }
        }

        Pass.Together(calls, said =>
        {
            foreach (var (route, call) in said)
                _services.Peers.Send(route, call);
        }, isFree: false);
        foreach (var group in answers.GroupBy(answer => answer.Route))
            _services.Answer(group.Key, [.. group.Select(answer => answer.Answer)]);
    }

    /// <summary>Returns the participant's last known route, if any. A retry discards it: the participant may have moved.</summary>
    private string? RouteOf(SendEffect send)
    {
        if (send.Request is OperationRequest operation)
            _asked[(operation.Transaction, send.Participant, operation.Number)] = new DeclaredItem(send.Participant, operation.Item);
        if (!send.IsRepeated)
            return _routes.GetValueOrDefault(send.Participant);
        _routes.Remove(send.Participant);
        return null;
    }
}
