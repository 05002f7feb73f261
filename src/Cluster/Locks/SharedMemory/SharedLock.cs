using static Cluster.Locks.SharedMemory.SharedLockWord;

namespace Cluster.Locks.SharedMemory;

/// <summary>
/// One session's side of the protocol for a lock in shared memory. Only the <see cref="Holder"/> word decides ownership: a session acquires
/// the lock by compare-and-swap when the word is 0 or names a dead session. Session numbers are never reused, so a dead session cannot be
/// mistaken for a live one. The queue only decides which session tries next. It can be briefly inaccurate or overflow, which affects
/// fairness but not safety.
/// </summary>
/// <param name="words">The page of the lock.</param>
/// <param name="session">The number of this session, not 0.</param>
/// <param name="isAlive">Whether the process of a session exists. Once false, it stays so.</param>
/// <param name="floor">A lower bound for tokens. It increases on every reboot, because the page may not survive one.</param>
internal sealed class SharedLock(SharedWords words, long session, Func<long, bool> isAlive, long floor)
{
    private const long Last = long.MaxValue;

    /// <summary>The session that holds the lock, or 0 if the lock is free or its holder is dead.</summary>
    public long LivingHolder => words.Read(Holder) is var holder && IsHeldBy(holder) ? holder : 0;

    /// <summary>Acquires the lock if it is free or its holder is dead. Returns the fencing token, or null on failure.</summary>
    public long? TryTake()
    {
        var holder = words.Read(Holder);
        if (IsHeldBy(holder) || !words.TryReplace(Holder, holder, session))
            return null;

        // Only the holder writes the token. If it is killed before the write, the token was never exposed.
        var token = Math.Max(words.Read(Token), floor) + 1;
        words.Write(Token, token);
        return token;
    }

    public void Release() => words.TryReplace(Holder, session, 0);

    /// <summary>Joins the queue and returns the entry. Returns null if the queue is full; the waiter is then unordered.</summary>
    public int? Enqueue()
    {
        for (var entry = 0; entry < Entries; entry++)
        {
            var there = words.Read(SessionOf(entry));
            var isTaken = there == session || (there != 0 && isAlive(there));
            if (isTaken || !words.TryReplace(SessionOf(entry), there, session))
                continue;
            words.Write(PlaceOf(entry), words.Increment(Place));
            return entry;
        }

        return null;
    }

    public void Leave(int entry)
    {
        words.Write(PlaceOf(entry), Last); // the entry's next user sorts last until it writes its position
        words.TryReplace(SessionOf(entry), session, 0);
    }

    /// <summary>Whether no live session has waited longer than the one at this entry.</summary>
    public bool IsFirst(int entry)
    {
        var place = words.Read(PlaceOf(entry));
        return !Waiting().Any(other => other.Session != session && other.Place < place && isAlive(other.Session));
    }

    /// <summary>Whether another live session is waiting.</summary>
    public bool HasQueue() => Waiting().Any(other => other.Session != session && isAlive(other.Session));

    /// <summary>The queued sessions, including dead ones.</summary>
    public IEnumerable<(long Session, long Place)> Waiting()
    {
        for (var entry = 0; entry < Entries; entry++)
        {
            var there = words.Read(SessionOf(entry));
            var place = words.Read(PlaceOf(entry));
            if (there != 0)
                yield return (there, place == 0 ? Last : place);
            else if (place == 0)
                yield break; // never used, and neither is any entry after it
        }
    }

    private bool IsHeldBy(long holder) => holder != 0 && (holder == session || isAlive(holder));
}
