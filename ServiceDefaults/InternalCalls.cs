using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticAssets;
using OpenTelemetry;

namespace Cluster.ServiceDefaults;

/// <summary>
/// Excludes internal calls from traces: replication, membership, heartbeats and indexes. User operations remain: locks, transactions,
/// registers, jobs, sagas and user grains. Internal calls still need activities, which propagate a trace between processes.
/// </summary>
internal sealed class InternalCalls : BaseProcessor<Activity>
{
    private const string GrainCalls = "Microsoft.Orleans.Application";

    public override void OnEnd(Activity data)
    {
        if (IsInternal(data))
            Hide(data);
    }

    /// <summary>Excludes requests for static assets.</summary>
    public static void HideAssets(Activity activity, HttpResponse response)
    {
        if (response.HttpContext.GetEndpoint()?.Metadata.GetMetadata<StaticAssetDescriptor>() is not null)
            Hide(activity);
    }

    /// <summary>Exporters send only recorded activities.</summary>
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
