namespace Cluster.TestKit.Histories;

/// <summary>
/// Checks that a register history is linearizable: some total order of its operations respects real time and explains every result.
/// Registers are checked separately, because linearizability is local (Herlihy and Wing 1990).
/// </summary>
/// <remarks>
/// <para>
/// Runs in O(n log n), because values are unique and so each read identifies its write (Gibbons and Korach, Testing Shared Memories, 1997,
/// section 4). In any valid order, a write and its reads are contiguous, and a swap or compare-and-set that replaced the value comes
/// immediately after them. Such a chain of values is a block, whose internal order is fixed. Block A must precede B if an operation of A
/// ended before one of B began. The blocks can be ordered if and only if no two must precede each other.
/// </para>
/// <para>An operation with an unknown outcome counts only if its value was observed. Otherwise it may never take effect.</para>
/// </remarks>
internal static class LinearizabilityChecker
{
    /// <summary>Describes the first violation and its operations, or returns null if the history is linearizable.</summary>
    /// <exception cref="ArgumentException">A value was written twice, or 0 (an absent register) was written.</exception>
    public static string? Check(IEnumerable<RegisterEvent> history)
    {
        foreach (var register in history.GroupBy(e => e.Register, StringComparer.Ordinal))
        {
            if (CheckOne([.. register]) is var (why, concerned))
            {
                return $"The history of {register.Key} is not linearizable: "
                    + $"{why}:{Environment.NewLine}{string.Join(Environment.NewLine, concerned.Select(e => "  " + e))}";
            }
        }

        return null;
    }

    private static (string Why, IEnumerable<RegisterEvent> Concerned)? CheckOne(IReadOnlyList<RegisterEvent> events)
    {
        var values = Values(events);
        foreach (var e in events)
        {
            if (e.Observed is not { } observed)
                continue;
            if (!values.TryGetValue(observed, out var found))
                return ($"no operation wrote {observed}", [e]);
            if (Replaces(e) is null)
                found.Readers.Add(e);
        }

        foreach (var value in values.Values.Where(value => value is { IsMet: true, Write: not null }))
        {
            if (Replaces(value.Write!) is not { } replaced)
                continue;
            if (!values.TryGetValue(replaced, out var before))
                return ($"no operation wrote {replaced}", [value.Write!]);
            if (before.Next is { } other)
                return ($"{replaced} was replaced twice", [other.Write!, value.Write!]);
            before.Next = value;
        }

        var blocks = new List<Block>();
        foreach (var first in values.Values.Where(value => value.IsMet && (value.Write is null || Replaces(value.Write) is null)))
        {
            var block = new Block(first);
            if (block.Misplaced is { } misplaced)
                return ("one ended before another began that has to come first", misplaced);
            blocks.Add(block);
        }

        if (blocks.Sum(block => block.Values.Count) < values.Values.Count(value => value.IsMet))
        {
            return (
                "values replace each other in a circle",
                values.Values.Except(blocks.SelectMany(block => block.Values)).Where(value => value.IsMet).Select(value => value.Write!));
        }
        return FirstConflict(blocks) is var (one, two)
            ? ("each of two values has to come before the other", one.Operations.Concat(two.Operations).OrderBy(e => e.Start))
            : null;
    }

    /// <summary>Indexes all values, including the initial 0, and marks those that the register definitely held.</summary>
    private static Dictionary<long, Value> Values(IReadOnlyList<RegisterEvent> events)
    {
        var values = new Dictionary<long, Value> { [0] = new Value(null) { IsMet = true } };
        foreach (var e in events.Where(
            e => e.Kind is RegisterEvent.Operation.Write or RegisterEvent.Operation.Swap || Replaces(e) is not null))
        {
            if (!values.TryAdd(e.Argument, new Value(e)))
                throw new ArgumentException($"{e.Argument} was written twice to {e.Register}; this checker knows writes by their values.");
        }

        var met = new Queue<long>(
            events.Select(e => e.End is not null && e.Kind == RegisterEvent.Operation.Write ? e.Argument : e.Observed).OfType<long>());
        foreach (var e in events.Where(e => e.End is not null && Replaces(e) is not null))
            met.Enqueue(e.Argument);
        while (met.TryDequeue(out var value))
        {
            if (!values.TryGetValue(value, out var known) || known.IsMet)
                continue;
            known.IsMet = true;
            if (Replaces(known.Write!) is { } replaced)
                met.Enqueue(replaced);
        }

        return values;
    }

    /// <summary>The value that an operation replaced if it took effect. Null if that could be any value, or if it only read.</summary>
    private static long? Replaces(RegisterEvent e) => e.Kind switch
    {
        RegisterEvent.Operation.Swap => e.Observed,
        RegisterEvent.Operation.CompareAndSet when e.Observed is null || e.Observed == e.Expected => e.Expected,
        _ => null,
    };

    /// <summary>
    /// Finds two blocks that must each precede the other. Longer cycles need no check: every block in a cycle precedes the one with the
    /// latest last start, so the cycle contains such a pair.
    /// </summary>
    private static (Block One, Block Two)? FirstConflict(List<Block> blocks)
    {
        var byEnd = blocks.OrderBy(block => block.FirstEnd).ToArray();
        var byStart = blocks.OrderBy(block => block.LastStart).ToArray();
        Block? latest = null;
        Block? secondLatest = null;
        var ended = 0;
        foreach (var block in byStart)
        {
            // Among this block's predecessors, find the one that began last. If this block must also precede it, they conflict.
            for (; ended < byEnd.Length && byEnd[ended].FirstEnd < block.LastStart; ended++)
            {
                if (latest is null || byEnd[ended].LastStart > latest.LastStart)
                    (latest, secondLatest) = (byEnd[ended], latest);
                else if (secondLatest is null || byEnd[ended].LastStart > secondLatest.LastStart)
                    secondLatest = byEnd[ended];
            }

            var other = latest == block ? secondLatest : latest;
            if (other is not null && block.FirstEnd < other.LastStart)
                return (block, other);
        }

        return null;
    }

    /// <summary>A value with its write (null for the initial value), its readers, and the value that directly replaced it.</summary>
    private sealed class Value(RegisterEvent? write)
    {
        public RegisterEvent? Write { get; } = write;

        public List<RegisterEvent> Readers { get; } = [];

        public Value? Next { get; set; }

        public bool IsMet { get; set; }
    }

    /// <summary>A chain of values, each of which directly replaced the previous one.</summary>
    private sealed class Block
    {
        public Block(Value first)
        {
            // The initial value precedes every operation.
            if (first.Write is null)
                FirstEnd = long.MinValue;
            RegisterEvent? last = null;
            for (var value = first; value is not null; value = value.Next)
            {
                Values.Add(value);
                if (value.Write is { } write)
                    Place([write], ref last);
                Place(value.Readers, ref last);
            }
        }

        public List<Value> Values { get; } = [];

        public IEnumerable<RegisterEvent> Operations =>
            Values.SelectMany(value => value.Write is { } write ? value.Readers.Prepend(write) : value.Readers);

        /// <summary>The earliest end time of the block's operations.</summary>
        public long FirstEnd { get; private set; } = long.MaxValue;

        /// <summary>The latest start time of the block's operations.</summary>
        public long LastStart { get; private set; } = long.MinValue;

        /// <summary>Two operations whose required order contradicts real time, if any.</summary>
        public RegisterEvent[]? Misplaced { get; private set; }

        /// <summary>Appends operations that are unordered among themselves but follow all those placed earlier.</summary>
        private void Place(List<RegisterEvent> operations, ref RegisterEvent? last)
        {
            foreach (var operation in operations)
            {
                if (last is not null && operation.End < last.Start)
                    Misplaced ??= [last, operation];
                FirstEnd = Math.Min(FirstEnd, operation.End ?? long.MaxValue);
                LastStart = Math.Max(LastStart, operation.Start);
            }

            var latest = operations.MaxBy(operation => operation.Start);
            if (latest is not null && (last is null || latest.Start > last.Start))
                last = latest;
        }
    }
}
