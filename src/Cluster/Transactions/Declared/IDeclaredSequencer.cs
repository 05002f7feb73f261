namespace Cluster.Transactions.Declared;

/// <summary>
/// Orders declared transactions, commits them in batches and retains their results. Two activations can exist briefly, which does not
/// affect correctness.
/// </summary>
[Alias("Cluster.Transactions.IDeclaredSequencer")]
internal interface IDeclaredSequencer : IGrainWithIntegerKey
{
    /// <summary>Submits transactions. Results go to <paramref name="route"/>, and the sender retries if none arrives.</summary>
    [Alias("Submit"), ResponseTimeout("00:00:01")]
    Task SubmitAsync(string route, DeclaredSubmission submission);
}
