using System.Security.Claims;
using System.Text.RegularExpressions;
using Cluster.Learning;
using Cluster.Security;
using Cluster.Streams;
using Microsoft.AspNetCore.Components.Authorization;

namespace Cluster.Dashboard.Access;

/// <summary>
/// What the current user may see of a status. The dashboard reads the cluster with its own rights, so pages and routes pass statuses
/// through this class.
/// </summary>
internal sealed partial class UserView(ClaimsPrincipal user)
{
    /// <summary>Whether the user may see errors, logs and results, which can quote files and tables.</summary>
    public bool SeesDetails { get; } = AccessRoles.Split(AccessRoles.OperatorOrDeveloper).Any(user.IsInRole);

    /// <summary>Binds the parameter of a route.</summary>
    public static ValueTask<UserView?> BindAsync(HttpContext context) => new(new UserView(context.User));

    /// <summary>The view of a page's user. The server knows the user before it creates any component.</summary>
    public static UserView OfPage(IServiceProvider services) => new(
        services.GetRequiredService<AuthenticationStateProvider>().GetAuthenticationStateAsync() is { IsCompletedSuccessfully: true } state
#pragma warning disable RS0030 // The task has completed.
            ? state.Result.User
#pragma warning restore RS0030
            : new ClaimsPrincipal());

    public JobStatus Of(JobStatus job) => SeesDetails ? job : Redaction.Of(job);

    public StreamStatus Of(StreamStatus stream) => SeesDetails ? stream : Redaction.Of(stream);

    public TrainingStatus Of(TrainingStatus training) => SeesDetails ? training : Redaction.Of(training);

    public ResourceStatus Of(ResourceStatus resource) => resource with { Reason = resource.Reason is { } why ? OfProblem(why) : null };

    /// <summary>The reason why a process ended quotes the last line of its log.</summary>
    public string OfProblem(string problem) => SeesDetails ? problem : LastLogLine().Replace(problem, $". {Redaction.Notice}");

    public async Task<JobList> FindJobsAsync(ClusterData data, JobFilter filter, int limit, CancellationToken cancellationToken)
    {
        if (!SeesDetails && !string.IsNullOrEmpty(filter.Text))
            return Redaction.Of(await data.FindAsync(filter, Redaction.MaxJobs, cancellationToken), filter.Text, limit);

        var found = await data.FindAsync(filter, limit, cancellationToken);
        return found with { Jobs = [.. found.Jobs.Select(Of)] };
    }

    [GeneratedRegex(@"(?<=(with exit code|by signal) -?\d+|crashed): .*", RegexOptions.Singleline)]
    private static partial Regex LastLogLine();
}
