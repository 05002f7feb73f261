using Cluster.Registers;
using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// The operations that came through this silo of late, for those who ask what became of them: they ask until an operation's time is over,
/// and it is kept for longer. Safe for use by many threads at once.
/// </summary>
internal sealed class OpTable(TimeProvider time)
{
    /// <summary>Operations that came within so long of each other are forgotten together.</summary>
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(3);

    /// <summary>Beyond so many, those that have ended are kept for one to two generations only.</summary>
    private const int Many = 200_000;

    private readonly Lock _gate = new();
    private readonly List<Generation> _old = [];
    private Generation _young = new(time.GetTimestamp(), []);

    public Task<RegisterReply>? Find(RegisterOpId id)
    {
        lock (_gate)
            return _old.Prepend(_young).Select(generation => generation.Find(id)).FirstOrDefault(reply => reply is not null);
    }

    /// <summary>Keeps the operations whose index a condition holds for.</summary>
    public void Add(RegisterOp[] ops, Task<RegisterReply>[] replies, Predicate<int> isKept)
    {
        lock (_gate)
        {
            for (var index = 0; index < ops.Length; index++)
            {
                if (!isKept(index))
                    continue;
                _young.Replies[ops[index].Id] = replies[index];
                if (_young.Longest < ops[index].Timeout)
                    _young.Longest = ops[index].Timeout;
            }
        }
    }

    /// <summary>
    /// Keeps only the version of each write that is done. Tasks and replies would outlive several garbage collections, and each would move
    /// them.
    /// </summary>
    public void Compact(RegisterOp[] ops, RegisterReply[] answers)
    {
        lock (_gate)
        {
            for (var index = 0; index < ops.Length; index++)
            {
                var (op, answer) = (ops[index], answers[index]);
                if (!op.IsRead && answer == Written(answer.Version, answer.Replica) && _young.Replies.Remove(op.Id))
                    _young.Writes[op.Id] = (answer.Version, answer.Replica);
            }
        }
    }

    /// <summary>Forgets what has long been over. To be called from time to time.</summary>
    public void Age()
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_young.Began) < Length)
                return;
            var isFull = _old.Sum(generation => generation.Count) > Many;
            Dictionary<RegisterOpId, (RegisterVersion, string)>? spare = null;
            foreach (var over in _old.FindAll(generation => generation.IsOver || isFull))
            {
                _old.Remove(over);
                spare = over.Writes;
                foreach (var (id, reply) in over.Replies)
                {
                    if (!reply.IsCompleted)
                        _young.Replies.TryAdd(id, reply);
                }
            }

            // Only at the next turn are those dropped whose time is over now: after a pause of this silo there may be questions about them
            // that nobody has read yet.
            foreach (var generation in _old)
                generation.IsOver = time.GetElapsedTime(generation.Began) > generation.Longest;
            if (_young.Count > 0)
                _old.Add(_young);

            // Large tables are used again while writes go on: new ones would bring on full collections.
            spare?.Clear();
            _young = new Generation(time.GetTimestamp(), _young.Writes.Count > 0 && spare is not null ? spare : new(_young.Writes.Count));
        }
    }

    private static RegisterReply Written(RegisterVersion version, string replica) =>
        new(RegisterReplyKind.Done, version, null, replica, TimeSpan.Zero, VersionsBehind: 0);

    private sealed class Generation(long began, Dictionary<RegisterOpId, (RegisterVersion Version, string Replica)> writes)
    {
        public long Began => began;

        public Dictionary<RegisterOpId, Task<RegisterReply>> Replies { get; } = [];

        /// <summary>Writes that are done, and no longer in <see cref="Replies"/>.</summary>
        public Dictionary<RegisterOpId, (RegisterVersion Version, string Replica)> Writes => writes;

        public int Count => Replies.Count + writes.Count;

        /// <summary>The longest that any of the operations may take.</summary>
        public TimeSpan Longest { get; set; }

        public bool IsOver { get; set; }

        public Task<RegisterReply>? Find(RegisterOpId id) =>
            writes.TryGetValue(id, out var write) ? Task.FromResult(Written(write.Version, write.Replica)) : Replies.GetValueOrDefault(id);
    }
}
