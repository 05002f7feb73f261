namespace Cluster.Silo.Registers.Protocol;

/// <summary>Sends a request to the replicas and waits for a quorum of responses. An operation does this one or more times.</summary>
internal abstract class QuorumRound(RegisterProposer proposer)
{
    private readonly List<(string Replica, ReplicaResponse Response)> _answers = [];
    private readonly List<(string Replica, ReplicaRequest Request)> _unanswered = [];
    private readonly List<string> _skipped = [];
    private ReplicaRequest? _request;
    private int _agreed;
    private int _refused;

    /// <summary>Identifies the current request among all rounds of the proposer.</summary>
    public long Attempt { get; private set; }

    protected RegisterProposer Proposer => proposer;

    protected int Quorum => proposer.Configuration.Quorum;

    /// <summary>The number of replicas that count toward the quorum because their previous response already showed the value.</summary>
    protected int Holders { get; private set; }

    protected IEnumerable<ReplicaResponse> Agreed => Answers(agreed: true);

    protected bool HasQuorum => Holders + _agreed >= Quorum;

    protected bool IsRefusedBySome => _refused > 0;

    protected IEnumerable<ReplicaResponse> Refusals => Answers(agreed: false);

    /// <summary>Whether every replica rejected the request.</summary>
    protected bool IsRefusedByAll => _unanswered.Count == 0 && Holders == 0 && _agreed == 0;

    /// <summary>Whether so many replicas rejected the request that a quorum is impossible.</summary>
    protected bool IsQuorumImpossible => _refused > proposer.Configuration.Members.Count - Quorum;

    /// <summary>Begins the round, or begins it again under another configuration.</summary>
    public abstract void Start();

    public void Receive(string replica, ReplicaResponse response)
    {
        var asked = IndexOf(replica);
        if (asked < 0)
            return;

        switch (response.Answer)
        {
            case ReplicaAnswer.StaleEpoch or ReplicaAnswer.NotServing:
                proposer.NoticeEpoch(response.Epoch);
                OnNotServing();
                return;
            case ReplicaAnswer.BaseMissing:
                Send(replica, WithBase((ProposeRequest)_unanswered[asked].Request));
                return;
            default:
                proposer.NoticeBallot(response.State.Promised);
                _unanswered.RemoveAt(asked);
                _answers.Add((replica, response));
                if (response.Answer == ReplicaAnswer.Done)
                    _agreed++;
                else
                    _refused++;
                OnAnswer();
                return;
        }
    }

    /// <summary>Retries unanswered requests, since the request or the response may have been lost. Called periodically.</summary>
    public virtual void Resend()
    {
        foreach (var (replica, request) in _unanswered)
            proposer.Send(new ReplicaCall(replica, Attempt, request));
        Widen();
    }

    /// <summary>Sends the request to the replicas that were skipped at first.</summary>
    /// <returns>The replicas that were slow to respond; empty if no replica was skipped.</returns>
    public IReadOnlyList<string> Widen()
    {
        if (_skipped.Count == 0)
            return [];
        string[] waitedFor = [.. _unanswered.Select(asked => asked.Replica)];
        foreach (var replica in _skipped)
            Send(replica, _request!);
        _skipped.Clear();
        return waitedFor;
    }

    /// <summary>Sends a request to every replica whose previous response does not satisfy <paramref name="holds"/>.</summary>
    /// <param name="request">The request.</param>
    /// <param name="holds">Null to exclude no replica.</param>
    /// <param name="spares">Whether to contact only a quorum at first, if the proposer ranks the replicas.</param>
    /// <param name="only">Chooses the replicas by name; null for all. Only <see cref="AskToo"/> contacts the others.</param>
    protected void Ask(
        ReplicaRequest request, Func<RegisterState, bool>? holds = null, bool spares = false, Func<string, bool>? only = null)
    {
        var holders = holds is null
            ? null
            : _answers.Where(answer => answer.Response.Answer == ReplicaAnswer.Done && holds(answer.Response.State))
                .Select(answer => answer.Replica).ToHashSet(StringComparer.Ordinal);
        Holders = holders?.Count ?? 0;
        Attempt = proposer.NextAttempt(this);
        _answers.Clear();
        (_agreed, _refused) = (0, 0);
        _unanswered.Clear();
        _skipped.Clear();
        _request = request;
        var members = proposer.Configuration.Members;
        var rank = spares ? proposer.Rank : null;
        Span<long> order = stackalloc long[members.Count];
        for (var index = 0; index < order.Length; index++)
            order[index] = ((long)(rank?.Invoke(members[index].Name) ?? 0) << 32) + index;
        order.Sort();
        foreach (var ranked in order)
        {
            var name = members[(int)ranked].Name;
            if (holders?.Contains(name) == true || only?.Invoke(name) == false)
                continue;
            if (rank is null || _unanswered.Count + Holders < Quorum)
                Send(name, request);
            else
                _skipped.Add(name);
        }
    }

    /// <summary>Sends the current request to one more replica.</summary>
    protected void AskToo(string replica) => Send(replica, _request!);

    protected int Count(Func<RegisterState, bool> holds) => Agreed.Count(answer => holds(answer.State));

    protected abstract void OnAnswer();

    protected virtual void OnNotServing() => Widen();

    protected virtual ProposeRequest WithBase(ProposeRequest request) => request;

    private void Send(string replica, ReplicaRequest request)
    {
        if (IndexOf(replica) is var asked and >= 0)
            _unanswered[asked] = (replica, request);
        else
            _unanswered.Add((replica, request));
        proposer.Send(new ReplicaCall(replica, Attempt, request));
    }

    private IEnumerable<ReplicaResponse> Answers(bool agreed)
    {
        foreach (var (_, response) in _answers)
        {
            var isDone = response.Answer == ReplicaAnswer.Done;
            if (isDone == agreed)
                yield return response;
        }
    }

    private int IndexOf(string replica)
    {
        var index = _unanswered.Count - 1;
        while (index >= 0 && _unanswered[index].Replica != replica)
            index--;
        return index;
    }
}
