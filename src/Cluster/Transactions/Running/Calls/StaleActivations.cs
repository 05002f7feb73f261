using System.Runtime.CompilerServices;
using Orleans.Runtime;
using Orleans.Storage;

namespace Cluster.Transactions.Running;

/// <summary>
/// Deactivates a grain whose storage has refused its ETag. Orleans does so when it finds the exception in a response, but the response to a
/// call in a transaction hides it.
/// </summary>
internal static class StaleActivations
{
    public static void Check(IGrainContext grain, Exception? failure)
    {
        if (failure is not InconsistentStateException stale || !IsFromThisActivation(stale))
            return;

        // Otherwise Orleans would deactivate the next grain that lets the exception pass.
        SetFromThisActivation(stale, false);
        grain.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, stale, stale.Message));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_IsSourceActivation")]
    private static extern bool IsFromThisActivation(InconsistentStateException failure);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_IsSourceActivation")]
    private static extern void SetFromThisActivation(InconsistentStateException failure, bool value);
}
