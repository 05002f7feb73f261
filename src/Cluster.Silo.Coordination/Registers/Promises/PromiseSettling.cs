using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Promises;

/// <summary>
/// Resolves a promise that blocks an operation. Waits for its decision until a timeout, then tries to abort it, and follows whichever
/// decision was recorded first. The coordinator may be slow or dead; safety does not depend on which.
/// </summary>
/// <remarks>
/// In a conflict, the older transaction aborts the younger immediately, and the younger waits for the older. This prevents deadlock.
/// </remarks>
internal abstract class PromiseSettling(RegisterContent blocking, PromiseRules rules)
{
    protected RegisterPromise Promise => blocking.Pending!.Promise;

    protected abstract TimeSpan Now { get; }

    /// <summary>Runs until the promise is settled or the deadline passes. The blocked operation can then retry.</summary>
    /// <param name="own">The blocked operation's own promise; null outside a transaction.</param>
    /// <param name="isRead">Whether the blocked operation is a read.</param>
    /// <param name="timeout">How long to wait for a decision.</param>
    /// <param name="deadline">The blocked operation's deadline.</param>
    public async Task RunAsync(RegisterPromise? own, bool isRead, TimeSpan timeout, TimeSpan deadline)
    {
        var until = own?.IsOlderThan(Promise) == true ? Now : Now + timeout;
        bool? decision = null;
        while (Now < deadline)
        {
            if (decision is not { } isCommitted)
            {
                decision = Now < until ? await AskAsync(until - Now) : rules.DecidesBeforeItBreaks ? await BreakAsync() : false;
            }
            else if (isRead && !rules.SettlesBeforeItAnswers)
            {
                Answer(isCommitted ? new RegisterContent(blocking.Pending!.At, blocking.Pending.After, null) : blocking);
                return;
            }
            else if (await SettleAsync(isCommitted))
            {
                return;
            }
        }
    }

    /// <summary>Looks up the decision, and may wait for it. True for commit, false for abort; null if undecided or unknown.</summary>
    protected abstract Task<bool?> AskAsync(TimeSpan wait);

    /// <summary>Records an abort, unless a decision exists. Returns the decision, or null if it is unknown.</summary>
    protected abstract Task<bool?> BreakAsync();

    /// <summary>Commits or aborts the promise if it is still pending. Returns false if the outcome is unknown.</summary>
    protected abstract Task<bool> SettleAsync(bool isCommitted);

    /// <summary>Completes the blocked read. Only a planted fault does this.</summary>
    protected abstract void Answer(RegisterContent content);
}
