namespace Cluster.Transactions.Running;

/// <summary>Describes a call that threw after writing, for the message of the abort exception.</summary>
internal static class FailedCall
{
    private const int MaxMessageLength = 500;

    /// <param name="call">The name of the call.</param>
    /// <param name="failure">The exception.</param>
    /// <param name="isSeen">True if the call is known to have written; false if it may have made untracked writes.</param>
    public static string Describe(string call, Exception failure, bool isSeen = true)
    {
        var message = failure.Message.Length <= MaxMessageLength ? failure.Message : $"{failure.Message[..MaxMessageLength]}…";
        return $"{call} threw {failure.GetType().Name} (\"{message}\") after it "
            + (isSeen ? "had written" : "may have written to a database, or to a participant of your own, that takes part");
    }
}
