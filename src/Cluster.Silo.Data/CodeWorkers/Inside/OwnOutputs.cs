using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;

namespace Cluster.Silo.Compute;

/// <summary>Reads this silo's outputs of a job from this worker. Through the silo, each would be copied four times.</summary>
internal sealed class OwnOutputs(IServiceProvider services, OwnSilo silo) : IOutgoingGrainCallFilter
{
    private readonly GrainId _host = silo.IdOf(typeof(IPartitionHost), silo.SiloAddress);

    public Task Invoke(IOutgoingGrainCallContext context) =>
        context.TargetId == _host && context.MethodName == nameof(IPartitionHost.FetchAsync) ? FetchAsync(context) : context.Invoke();

    private async Task FetchAsync(IOutgoingGrainCallContext context)
    {
        object?[] arguments = [context.Request.GetArgument(0), context.Request.GetArgument(1)];
        var call = new WorkerCall(typeof(HostedJobs).FullName!, nameof(HostedJobs.FetchAsync), arguments);
        var fetched = await services.GetRequiredService<WorkerCalls>().RunAsync(call, CancellationToken.None);
        context.Response = Response.FromResult((IReadOnlyList<FetchedItem>)fetched!);
    }
}
