namespace Cluster.Tests.Messaging;

internal static class LinkAnswers
{
    /// <summary>Continues on the thread pool. Responses complete on the link's thread, which test code must not occupy.</summary>
    public static Task<T> OnPoolAsync<T>(this Task<T> answer) => answer.ContinueWith(done => done, TaskScheduler.Default).Unwrap();
}
