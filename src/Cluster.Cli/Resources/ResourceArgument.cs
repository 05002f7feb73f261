using System.CommandLine;
using System.Net;
using Cluster.LocalHosting.Control;
using Cluster.Shared;

namespace Cluster.Cli.Resources;

/// <summary>A resource or group name, with shell completions from the running cluster.</summary>
internal static class ResourceArgument
{
    /// <summary>It includes compiling the HTTP client, which takes seconds on a busy machine. A stopped cluster refuses at once.</summary>
    private static readonly TimeSpan CompletionTimeout = TimeSpan.FromSeconds(10);

    public static Argument<string> Create(string name, string description, Func<ResourceStatus, IEnumerable<string>>? candidates = null)
    {
        var argument = new Argument<string>(name) { Description = description, HelpName = name };
        argument.CompletionSources.Add(_ => Running(candidates ?? (r => [r.Name])));
        return argument;
    }

    /// <summary>Runs an action on a resource or group. If the name is unknown, the error suggests a similar one.</summary>
    public static async Task<int> UseAsync(ControlClient control, string name, Func<Task<int>> use, CancellationToken cancellationToken)
    {
        try
        {
            return await use();
        }
        catch (ControlException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.BadRequest)
        {
            var question = Spelling.Question(
                name, (await control.GetResourcesAsync(cancellationToken)).SelectMany(resource => new[] { resource.Name, resource.Group }));
            if (question.Length == 0)
                throw;

            throw new CommandFailedException(ExitCode.Failed, $"{e.Message} {question}", e);
        }
    }

    private static IEnumerable<string> Running(Func<ResourceStatus, IEnumerable<string>> candidates)
    {
        try
        {
            if (ControlClient.Find() is not { } info)
                return [];

            using var control = new ControlClient(info);
            using var deadline = new CancellationTokenSource(CompletionTimeout);
            var resources = control.GetResourcesAsync(deadline.Token).GetAwaiter().GetResult();
            return [.. resources.Where(resource => !resource.IsEmbedded()).SelectMany(candidates).Distinct()];
        }
        catch (Exception e) when (e is ControlException or OperationCanceledException)
        {
            // Ignore errors during shell completion.
            return [];
        }
    }
}
