using Cluster.Silo.Registers.Protocol;

namespace Cluster.Tests.Registers;

/// <summary>Runs three replicas and their proposers on one thread. The test delivers messages round by round.</summary>
internal sealed class ProtocolHarness
{
    private readonly Dictionary<string, RegisterReplica> _replicas = [];
    private readonly List<RegisterProposer> _proposers = [];

    public ProtocolHarness(int replicas = 3)
    {
        ReplicaMember[] members = [.. Enumerable.Range(1, replicas).Select(index => new ReplicaMember($"silo-{index}", (ulong)index))];
        Configuration = ReplicaConfiguration.First(members).Activate();
        foreach (var member in members)
        {
            var replica = new RegisterReplica(member.Incarnation, []);
            replica.Install(replica.Join(member.Name, Configuration).Response!);
            _replicas.Add(member.Name, replica);
        }
    }

    public ReplicaConfiguration Configuration { get; private set; }

    /// <summary>The replicas whose messages are dropped in both directions.</summary>
    public HashSet<string> Cut { get; } = [];

    public RegisterReplica this[string replica] => _replicas[replica];

    /// <summary>Adds a proposer. Its own replica, if it has one, answers within the round in which it is asked.</summary>
    public RegisterProposer AddProposer(string register = "r", Func<string, int>? rank = null, string? own = null)
    {
        var proposer = new RegisterProposer(register, _proposers.Count + 1, Configuration) { Rank = rank, OwnReplica = _ => own };
        _proposers.Add(proposer);
        return proposer;
    }

    /// <summary>Simulates the loss of a majority: only silo-1 still has data, and the new configuration starts empty.</summary>
    public void RestartEmpty()
    {
        var members = _replicas.Keys
            .Select((name, index) => new ReplicaMember(name, index == 0 ? _replicas[name].Incarnation : (ulong)(100 + index)))
            .ToArray();
        Configuration = Configuration.RestartEmpty(members);
        foreach (var member in members)
        {
            if (_replicas[member.Name].Incarnation != member.Incarnation)
                _replicas[member.Name] = new RegisterReplica(member.Incarnation, []);
            _replicas[member.Name].Install(_replicas[member.Name].Join(member.Name, Configuration).Response!);
        }

        Configuration = Configuration.Activate();
    }

    /// <summary>Delivers pending requests and their responses. Returns whether any request was not a commit.</summary>
    public bool RunRound()
    {
        var calls = _proposers.SelectMany(proposer => TakeDistantCalls(proposer).Select(call => (proposer, call))).ToArray();
        var answers = calls
            .Where(sent => !Cut.Contains(sent.call.Replica))
            .Select(sent => (sent.proposer, sent.call, _replicas[sent.call.Replica].Handle(sent.call.Request).Response))
            .ToArray();
        foreach (var (proposer, call, response) in answers)
            proposer.Receive(call.Replica, call.Attempt, response);
        return calls.Any(sent => sent.call.Request is not CommitRequest);
    }

    private List<ReplicaCall> TakeDistantCalls(RegisterProposer proposer)
    {
        var calls = proposer.TakeCalls().ToLookup(call => call.Replica == proposer.OwnReplica!(Configuration));
        foreach (var call in calls[true])
            proposer.Receive(call.Replica, call.Attempt, _replicas[call.Replica].Handle(call.Request).Response);
        return calls[true].Any() ? [.. calls[false], .. TakeDistantCalls(proposer)] : [.. calls[false]];
    }

    /// <summary>Runs the operation to completion and returns the number of round trips.</summary>
    public int RunUntilDone(RegisterOperation operation)
    {
        for (var rounds = 0; rounds < 50; rounds++)
        {
            if (operation.Outcome != RegisterOutcome.Pending)
                return rounds;
            if (!RunRound())
                _proposers.ForEach(proposer => proposer.Resend());
        }

        throw new InvalidOperationException("The operation is not done after 50 rounds.");
    }
}
