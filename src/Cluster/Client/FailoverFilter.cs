using Cluster.Messaging.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Runtime.Messaging;
using Orleans.Serialization;

namespace Cluster.Client;

/// <summary>
/// Enforces the deadline of a client's grain calls, and retries calls marked <see cref="IdempotentAttribute"/> until that deadline.
/// </summary>
/// <remarks>
/// An Orleans client does not watch membership. When the target silo dies, a call therefore waits for its full response timeout, whichever
/// gateway it used.
/// </remarks>
internal sealed partial class FailoverFilter(
    IServiceProvider services,
    GatewayConnections connections,
    StorageOutage outage,
    ProtocolCheck protocol,
    ClientClustering clustering,
    IOptions<ClientMessagingOptions> messaging,
    IOptions<ClusterClientOptions> options,
    TimeProvider time,
    ILogger<FailoverFilter> logger) : IOutgoingGrainCallFilter
{
    private readonly ClusterClientOptions _options = options.Value;
    private readonly OwnCalls _own = new(options.Value.CallTimeout, messaging.Value.ResponseTimeout);
    private readonly bool _isGuest = clustering.IsInCode;

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (Attempt.Current is { } attempt)
            return attempt.SendAsync(context);

        if (context.Request is not RequestBase request || (request.Options & InvokeMethodOptions.OneWay) != 0)
            return context.Invoke();

        // An application that configures its own Orleans client expects Orleans' exceptions from its calls.
        var isIdempotent = CallSafety.IsIdempotent(request);
        var expectsOrleansErrors = _isGuest && !isIdempotent;
        if (context.TargetId.IsSystemTarget() || (expectsOrleansErrors && !OwnCalls.Includes(request)))
            return _own.Invoke(context);

        var call = new Call(context, request, _own.DeadlineOf(request), connections.DisconnectedMark, time.GetTimestamp());
        return isIdempotent ? RepeatAsync(call) : SendOnceAsync(call);
    }

    private async Task SendOnceAsync(Call call)
    {
        var answer = call.Context.Invoke();
        try
        {
            await answer.WaitAsync(call.Deadline / 2, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!answer.IsCompleted)
                outage.Refresh();

            var left = call.Deadline - time.GetElapsedTime(call.Start);
            await answer.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!answer.IsCompleted || IsOver(call))
        {
            if (answer.IsCompletedSuccessfully)
                return; // the response arrived just at the deadline

            OwnCalls.Forget(answer);
            throw GiveUp(call, null);
        }
        catch (Exception failure) when (IsLost(call, failure))
        {
            throw GiveUp(call, failure);
        }
    }

    private ClusterException GiveUp(Call call, Exception? failure)
    {
        if (connections.StillDisconnectedSince(call.DisconnectedMark))
        {
            return new ClusterUnreachableException(
                $"{call} could not be sent: no silo could be reached. {protocol.Refusal ?? failure?.Message}", failure);
        }

        var cause = outage.Problem is { } problem ? $" The silos report: {problem}" : "";
        return failure is null
            ? new OutcomeUnknownException(
                $"{call} got no answer within its deadline of {call.Deadline}. It may have taken effect, or may still do so.{cause}")
            : new OutcomeUnknownException(
                $"{call} lost its silo or its connection. It may have taken effect. {failure.Message}{cause}", failure);
    }

    /// <summary>
    /// Whether the deadline has passed. Orleans' own response timeout ends at the same moment, and either may be noticed first.
    /// </summary>
    private bool IsOver(Call call) => time.GetElapsedTime(call.Start) >= call.Deadline;

    /// <summary>Whether the failure came from the transport rather than from the grain.</summary>
    public static bool IsTransport(Exception? failure) =>
        failure is OrleansMessageRejectionException or ConnectionFailedException or GatewayTooBusyException;

    /// <summary>
    /// Whether a silo failed to deliver a call or to finish it. Orleans reports an expired message as a cancellation, and a slow placement
    /// by an exception of Polly that cannot be serialized.
    /// </summary>
    public static bool IsUndelivered(Exception? failure, CancellationToken cancellationToken) => failure switch
    {
        OperationCanceledException => !cancellationToken.IsCancellationRequested,
        CodecNotFoundException => failure.Message.Contains("Polly.", StringComparison.Ordinal),
        _ => IsTransport(failure),
    };

    /// <summary>A grain of the user's may throw any exception on purpose.</summary>
    private static bool IsLost(Call call, Exception? failure) => failure is not null && OwnCalls.Includes(call.Request)
        ? IsUndelivered(failure, call.Request.GetCancellationToken())
        : IsTransport(failure);

    /// <summary>A call from its start to its deadline, over all attempts.</summary>
    private sealed record Call(IOutgoingGrainCallContext Context, RequestBase Request, TimeSpan Deadline, int? DisconnectedMark, long Start)
    {
        public override string ToString() => $"{Context.InterfaceName}.{Context.MethodName} on {Context.TargetId}";
    }
}
