using Cluster.Registers.Protocol;

namespace Cluster.Silo.Registers.Promises;

/// <summary>
/// Resolves a promise that blocks an operation. Waits for its decision until a timeout, then tries to abort it, and follows whichever
/// decision was recorded first. The coordinator may be slow or dead; safety does not depend on which.
/// </summary>
/// <remarks>
/// In a conflict, the older transaction aborts the younger immediately, and the younger waits for the older. This prevents deadlock.
/// </remarks>
internal sealed class PromiseSettling
{
    private readonly TimeSpan _until;
    private readonly PromiseRules _rules;

    /// <param name="met">The blocking promise.</param>
    /// <param name="own">The blocked operation's own promise; null outside a transaction.</param>
    /// <param name="patience">How long to wait for a decision.</param>
    /// <param name="now">The current time.</param>
    /// <param name="rules">The rules; null for the standard ones.</param>
    public PromiseSettling(RegisterPromise met, RegisterPromise? own, TimeSpan patience, TimeSpan now, PromiseRules? rules = null)
    {
        _rules = rules ?? PromiseRules.Standard;
        _until = now + patience;
        Step = own is not null && own.IsOlderThan(met) ? Breaking : SettlingStep.Ask;
    }

    public SettlingStep Step { get; private set; }

    /// <summary>How long <see cref="SettlingStep.Ask"/> may wait for the decision.</summary>
    public TimeSpan Left(TimeSpan now) => _until > now ? _until - now : TimeSpan.Zero;

    private SettlingStep Breaking => _rules.DecidesBeforeItBreaks ? SettlingStep.Break : SettlingStep.Undo;

    /// <summary>Handles the result of <see cref="SettlingStep.Ask"/> or <see cref="SettlingStep.Break"/>.</summary>
    /// <param name="isKept">True for commit, false for abort; null if undecided or unknown.</param>
    /// <param name="now">The time.</param>
    public void Told(bool? isKept, TimeSpan now)
    {
        if (isKept is { } kept)
            Step = kept ? SettlingStep.Keep : SettlingStep.Undo;
        else if (Step == SettlingStep.Ask && now >= _until)
            Step = Breaking;
    }

    /// <summary>Records that the register no longer holds the promise.</summary>
    public void Settled() => Step = SettlingStep.Over;
}
