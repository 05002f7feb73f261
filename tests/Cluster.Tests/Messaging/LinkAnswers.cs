namespace Cluster.Tests.Messaging;

internal static class LinkAnswers
{
    /// <summary>An answer completes its task on the link's thread, where neither the test nor the next one may go on.</summary>
    public static Task<T> OnPoolAsync<T>(this Task<T> answer) => answer.ContinueWith(done => done, TaskScheduler.Default).Unwrap();
}
