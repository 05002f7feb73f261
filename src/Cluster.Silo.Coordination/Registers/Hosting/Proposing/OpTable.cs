using Cluster.Registers;
using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Remembers this silo's recent operations for callers that poll for their outcomes. Callers poll until an operation's timeout, and entries
/// are kept longer than that. Thread-safe.
/// </summary>
internal sealed class OpTable(TimeProvider time)
{
    /// <summary>The time span of one generation. Its operations are evicted together.</summary>
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(3);

    /// <summary>Above this count, completed operations are kept for only one or two generations.</summary>
    private const int Many = 200_000;

    private readonly Lock _gate = new();
    private readonly List<Generation> _old = [];
    private Generation _young = new(time.GetTimestamp(), []);

    public Task<RegisterReply>? Find(RegisterOpId id)
    {
        lock (_gate)
            return _old.Prepend(_young).Select(generation => generation.Find(id)).FirstOrDefault(reply => reply is not null);
    }

    /// <summary>Records the operations whose index matches the predicate.</summary>
    public void Add(RegisterOp[] ops, Task<RegisterReply>[] replies, Predicate<int> isCommitted)
    {
        lock (_gate)
        {
            for (var index = 0; index < ops.Length; index++)
            {
                if (!isCommitted(index))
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

    /// <summary>Evicts operations that completed long ago. Call periodically.</summary>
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

            // Drop expired generations only at the next rotation. After a pause of this silo, polls for their operations may still be
            // queued.
            foreach (var generation in _old)
                generation.IsOver = time.GetElapsedTime(generation.Began) > generation.Longest;
            if (_young.Count > 0)
                _old.Add(_young);

            // Reuse large dictionaries while writes continue. Allocating new ones would trigger full garbage collections.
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

        /// <summary>The longest timeout among the operations.</summary>
        public TimeSpan Longest { get; set; }

        public bool IsOver { get; set; }

        public Task<RegisterReply>? Find(RegisterOpId id) =>
            writes.TryGetValue(id, out var write) ? Task.FromResult(Written(write.Version, write.Replica)) : Replies.GetValueOrDefault(id);
    }
}
