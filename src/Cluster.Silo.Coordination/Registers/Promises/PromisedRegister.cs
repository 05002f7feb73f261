using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Promises;

/// <summary>Update functions for a register that may hold a promise. Each returns null for no change.</summary>
internal sealed class PromisedRegister(PromiseRules rules)
{
    public static PromisedRegister Standard { get; } = new(PromiseRules.Standard);

    /// <summary>Whether an operation must first resolve a pending promise.</summary>
    /// <param name="found">The content that the operation found.</param>
    /// <param name="isRead">Whether the operation is a read.</param>
    /// <param name="own">The operation's own promise, which never blocks it.</param>
    public bool IsBlocked(RegisterContent found, bool isRead, RegisterPromise? own)
    {
        var hasForeignPromise = found.Pending is { } pending && pending.Promise != own;
        return hasForeignPromise && (!isRead || rules.ReadsWait);
    }

    /// <summary>Writes a value computed from the current content, unless a promise is pending.</summary>
    public RegisterChange? Write(Versioned current, Func<RegisterContent, byte[]?> stored)
    {
        var content = RegisterContent.Of(current);
        return content.Pending is not null && rules.WritesWait ? null : new RegisterChange(stored(content));
    }

    /// <summary>Writes a value if the content is as expected and no promise is pending.</summary>
    public static RegisterChange? CompareAndSet(Versioned current, Predicate<RegisterContent> isExpected, byte[]? stored)
    {
        var content = RegisterContent.Of(current);
        return content.Pending is null && isExpected(content) ? new RegisterChange(stored) : null;
    }

    /// <summary>Stores a promise next to the value if the content is as expected and no promise is pending.</summary>
    public RegisterChange? Promise(Versioned current, RegisterPromise promise, Predicate<RegisterContent> isExpected, byte[]? stored)
    {
        var content = RegisterContent.Of(current);
        var isFree = content.Pending is null || (!rules.PromisesWait && content.Pending.Promise != promise);
        return isFree && isExpected(content) ? new RegisterChange(content.With(promise, stored)) : null;
    }

    /// <summary>Commits or rolls back the given promise if it is still pending.</summary>
    public RegisterChange? Settle(Versioned current, RegisterPromise promise, bool isCommitted)
    {
        var content = RegisterContent.Of(current);
        var isPending = content.Pending is { } pending && (pending.Promise == promise || !rules.LooksBeforeItSettles);
        return isPending ? new RegisterChange(content.Settled(isCommitted)) : null;
    }
}
