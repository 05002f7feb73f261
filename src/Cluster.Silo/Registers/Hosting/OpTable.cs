using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// The operations that came through this silo of late, for those who ask what became of them: they ask until an operation's time is over, and it is kept for longer. Safe for use by many threads at once.
/// </summary>
internal sealed class OpTable(TimeProvider time)
{
    /// <summary>Operations that came within so long of each other are forgotten together.</summary>
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(3);

    /// <summary>Beyond so many, those that have ended are kept for one to two generations only.</summary>
    private const int Many = 200_000;

    private readonly Lock _gate = new();
    private readonly List<Generation> _old = [];
    private Generation _young = new(time.GetTimestamp(), 0);

    public Task<RegisterReply>? Find(RegisterOpId id)
    {
        lock (_gate)
        {
            if (_young.Replies.TryGetValue(id, out var reply))
                return reply;
            foreach (var generation in _old)
            {
                if (generation.Replies.TryGetValue(id, out reply))
                    return reply;
            }

            return null;
        }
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

    /// <summary>Forgets what has long been over. To be called from time to time.</summary>
    public void Age()
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_young.Began) < Length)
                return;
            var isFull = _old.Sum(generation => generation.Replies.Count) > Many;
            foreach (var over in _old.FindAll(generation => generation.IsOver || isFull))
            {
                _old.Remove(over);
                foreach (var (id, reply) in over.Replies)
                {
                    if (!reply.IsCompleted)
                        _young.Replies.TryAdd(id, reply);
                }
            }

            // Only at the next turn are those dropped whose time is over now: after a pause of this silo there may be questions about them that nobody has read yet.
            foreach (var generation in _old)
                generation.IsOver = time.GetElapsedTime(generation.Began) > generation.Longest;
            if (_young.Replies.Count > 0)
                _old.Add(_young);
            _young = new Generation(time.GetTimestamp(), _young.Replies.Count);
        }
    }

    private sealed class Generation(long began, int expected)
    {
        public long Began => began;

        public Dictionary<RegisterOpId, Task<RegisterReply>> Replies { get; } = new(expected);

        /// <summary>The longest that any of the operations may take.</summary>
        public TimeSpan Longest { get; set; }

        public bool IsOver { get; set; }
    }
}
