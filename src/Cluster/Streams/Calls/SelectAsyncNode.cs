using System.Reflection;
using System.Text.Json;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Calls a user function for each event. The settings are its <see cref="CallLimits"/>.</summary>
internal sealed class SelectAsyncNode<T, TResult>(NodeParts parts) : CallNode<T, TResult>(parts)
{
    public override string Title => $"SelectAsync of {TypeNames.Of(typeof(T))}";

    public override bool IsCall => true;

    public override CallLimits Limits { get; } = JsonSerializer.Deserialize<CallLimits>(parts.Settings!)!;

    public override IEnumerable<Type> Grains => MethodListing.Reached(Parts.Functions[0].Method, IsBesideFunction)
        .SelectMany(MethodCode.Resolved).Select(step => step.Operand).OfType<MethodInfo>()
        .Where(called => called.DeclaringType == typeof(IGrainFactory) && called.Name == nameof(IGrainFactory.GetGrain))
        .SelectMany(called => called.GetGenericArguments()).Where(type => type.IsInterface);

    public override async Task<CallOutcome<TResult>[]> CallAsync(T[] events, StreamCall call)
    {
        var result = Parts.Functions[0] is Func<T, Task<TResult>> plain
            ? plain(events[0])
            : ((Func<T, StreamCall, Task<TResult>>)Parts.Functions[0])(events[0], call);
        return [new(await result.ConfigureAwait(false), null)];
    }

    private bool IsBesideFunction(MethodBase method) => method.Module == Parts.Functions[0].Method.Module;
}
