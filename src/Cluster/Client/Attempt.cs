using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Client;

/// <summary>
/// One attempt at a retryable call. A filter cannot invoke its context concurrently, so each attempt passes through the filters as a
/// separate call. The filter recognizes it, and the attempt returns its response to the original call.
/// </summary>
internal sealed class Attempt
{
    private static readonly AsyncLocal<Attempt?> Running = new();

    private Response? _answer;

    /// <summary>The attempt that is passing through the filters, or null.</summary>
    public static Attempt? Current => Running.Value;

    public static async Task<Response> StartAsync(IGrainReferenceRuntime runtime, IOutgoingGrainCallContext call, RequestBase request)
    {
        var attempt = new Attempt();
        Running.Value = attempt;
        await runtime.InvokeMethodAsync((GrainReference)call.Grain, request, request.Options).ConfigureAwait(false);
        return attempt._answer!;
    }

    public async Task SendAsync(IOutgoingGrainCallContext context)
    {
        // Calls made by the callee or by a later filter are not part of the attempt.
        Running.Value = null;
        await context.Invoke().ConfigureAwait(false);
        _answer = context.Response;
    }
}
