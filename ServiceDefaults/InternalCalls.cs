using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticAssets;
using OpenTelemetry;

namespace Cluster.ServiceDefaults;

/// <summary>
/// Keeps out of the traces what silos and clients call among themselves: replicas, membership, heartbeats, indexes. What users do stays:
/// locks, transactions, registers, jobs, sagas, and calls of their own grains. Internal calls have activities all the same, because those
/// carry a trace from one process to the next.
/// </summary>
internal sealed class InternalCalls : BaseProcessor<Activity>
{
    private const string GrainCalls = "Microsoft.Orleans.Application";

    public override void OnEnd(Activity data)
    {
        if (IsInternal(data))
        {
            Hide(data);
        }
    }

    /// <summary>Keeps out what a page consists of: its scripts, styles and pictures.</summary>
    public static void HideAssets(Activity activity, HttpResponse response)
    {
        if (response.HttpContext.GetEndpoint()?.Metadata.GetMetadata<StaticAssetDescriptor>() is not null)
        {
            Hide(activity);
        }
    }

    /// <summary>Exporters send what is recorded.</summary>
    private static void Hide(Activity activity) => activity.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;

    private static bool IsInternal(Activity activity) => activity.Source.Name switch
    {
        // "Cluster.Locks.Protocol.ILockShardGrain/ExchangeAsync"
        GrainCalls => activity.GetTagItem("rpc.method") is string method && method.StartsWith("Cluster.", StringComparison.Ordinal),

        // A user's grain that saves its state.
        "Microsoft.Orleans.Storage" => activity.Parent is not { Source.Name: GrainCalls } grain || IsInternal(grain),
        "Microsoft.Orleans.Runtime" or "Microsoft.Orleans.Lifecycle" => true,

        // Silos keep the records of sagas in registers.
        "Cluster.Registers" => activity.GetTagItem("cluster.register.name") is string register
            && register.StartsWith("cluster/saga", StringComparison.Ordinal),
        _ => false,
    };
}
