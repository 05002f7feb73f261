using System.Collections.Immutable;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>An ordered list of declared transactions, run as one function from the items' current values to their new values.</summary>
/// <param name="home">The participant that keeps the callers' results.</param>
/// <param name="requests">The requests, in execution order.</param>
/// <param name="settings">The size and retention limits for results.</param>
/// <param name="rules">The protocol rules, which the simulation overrides to plant faults.</param>
internal sealed class DeclaredBatch(
    string home, IReadOnlyList<DeclaredRequest> requests, BatchSequencerSettings settings, DeclaredRules? rules = null)
{
    private readonly DeclaredRules _rules = rules ?? DeclaredRules.Standard;

    public IReadOnlyList<DeclaredRequest> Requests => requests;

    /// <summary>The item that stores the callers' results.</summary>
    public DeclaredItem Home { get; } = new(home, DeclaredResults.Item);

    /// <summary>The item that stores the borrowed values.</summary>
    public DeclaredItem Borrowed { get; } = new(home, BatchLoans.Item);

    /// <summary>Whether the batch only returns borrowed items. An empty batch counts too: it discovers which are borrowed.</summary>
    public bool IsReturn { get; } = requests.All(request => request.IsReturn);

    public DeclaredRules Rules => _rules;

    /// <summary>All items that the transactions declare.</summary>
    public IReadOnlyCollection<DeclaredItem> Items { get; } = requests.SelectMany(request => request.Transaction?.Items ?? []).ToHashSet();

    /// <summary>Runs, in order, the transactions that have not already run.</summary>
    /// <param name="values">The current values of the items, including those of the home.</param>
    /// <param name="acknowledged">The callers' acknowledgments, by session.</param>
    /// <param name="now">The current time, used to expire inactive sessions.</param>
    /// <returns>
    /// The writes, and the results that callers still wait for. A request is skipped if its caller's unacknowledged results exceed the size
    /// limit.
    /// </returns>
    public (Dictionary<DeclaredItem, byte[]?> Writes, IReadOnlyList<DeclaredResult> Results) Run(
        IReadOnlyDictionary<DeclaredItem, byte[]?> values, IReadOnlyDictionary<long, DeclaredAcknowledgement> acknowledged, TimeSpan now)
    {
        var state = new Dictionary<DeclaredItem, byte[]?>(values);
        var writes = new Dictionary<DeclaredItem, byte[]?>();
        var answers = new List<DeclaredResult>();
        var known = DeclaredResults.Decode(values[Home]);
        var (last, sessions, kept) = (
            known.LastSession, known.Sessions.ToBuilder(), new Dictionary<long, ImmutableSortedDictionary<long, DeclaredResult>.Builder>());
        foreach (var session in requests.Select(request => request.Session).Distinct().Where(sessions.ContainsKey).ToArray())
        {
            sessions[session] = sessions[session].Acknowledge(acknowledged.GetValueOrDefault(session) ?? DeclaredAcknowledgement.None) with
            {
                LastActiveAt = now,
            };
            kept.Add(session, sessions[session].Results.ToBuilder());
        }

        var sizes = kept.Keys.ToDictionary(session => session, session => sessions[session].Size);
        foreach (var request in IsReturn ? [] : requests)
        {
            if (request.Transaction is null)
            {
                sessions.Add(++last, DeclaredSession.Open(now));
                answers.Add(new DeclaredResult(request.Session, request.Number, DeclaredResultKind.Opened, BitConverter.GetBytes(last)));
                continue;
            }

            if (!kept.TryGetValue(request.Session, out var results))
            {
                if (_rules.RefusesUnknownSessions)
                {
                    answers.Add(new DeclaredResult(request.Session, request.Number, DeclaredResultKind.UnknownSession, null));
                    continue;
                }

                sessions.Add(request.Session, DeclaredSession.Open(now));
                kept.Add(request.Session, results = sessions[request.Session].Results.ToBuilder());
                sizes.Add(request.Session, 0);
            }

            if (_rules.IgnoresLateDuplicates && !sessions[request.Session].Acknowledged.IsOpen(request.Number))
                continue;
            if (!_rules.RemembersResults || !results.TryGetValue(request.Number, out var result))
            {
                // The caller must acknowledge earlier results first. Its retry carries that acknowledgment.
                if (sizes[request.Session] > settings.MaxResultBytes)
                    continue;
                result = Run(request, state, writes);
                sizes[request.Session] += result.Value?.Length ?? 0;
                results[request.Number] = result;
            }

            answers.Add(result);
        }

        foreach (var (session, results) in kept)
            sessions[session] = sessions[session] with { Results = results.ToImmutable() };
        sessions.RemoveRange(
            sessions.Where(session => now - session.Value.LastActiveAt > settings.RememberFor).Select(session => session.Key).ToArray());
        writes[Home] = new DeclaredResults(last, sessions.ToImmutable()).Encode();
        return (writes, answers);
    }

    private DeclaredResult Run(DeclaredRequest request, Dictionary<DeclaredItem, byte[]?> state, Dictionary<DeclaredItem, byte[]?> writes)
    {
        var own = new DeclaredItems(state, request.Transaction!.Items);
        DeclaredResult result;
        try
        {
            var kind = request.Transaction is ImpossibleTransaction ? DeclaredResultKind.Impossible : DeclaredResultKind.Returned;
            result = new DeclaredResult(request.Session, request.Number, kind, request.Transaction.Run(own));
        }
        catch (Exception failure)
        {
            // An exception from user code is an ordinary result: the caller receives it, and later transactions still run.
            result = new DeclaredResult(request.Session, request.Number, DeclaredResultKind.Threw, request.Transaction.Describe(failure));
            if (_rules.UndoesFailures)
                return result;
        }

        foreach (var (item, written) in own.Writes)
            state[item] = writes[item] = written;
        return result;
    }
}
