using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Cluster.EntityFrameworkCore;

/// <summary>
/// Turns off EF Core's retries (<c>EnableRetryOnFailure</c>, Aspire's default), which refuse a transaction that they did not begin.
/// Cluster retries the whole transaction or step instead.
/// </summary>
internal sealed class SingleAttemptStrategy(DbContext context) : ExecutionStrategy(context, 0, TimeSpan.Zero)
{
    /// <summary>Applies until the calling asynchronous method returns.</summary>
    public static void Use(DbContext context) => Current = new SingleAttemptStrategy(context);

    protected override bool ShouldRetryOn(Exception exception) => false;
}
