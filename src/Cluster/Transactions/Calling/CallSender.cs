using System.Reflection;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Calling;

/// <summary>
/// The last stage of a transaction's grain calls, after all outgoing call filters. Orleans has no public seam there, so this class replaces
/// a delegate of its runtime. If a version of Orleans lacks that delegate, all calls take Orleans' own path. Thread-safe.
/// </summary>
internal sealed class CallSender
{
    private const string Field = "sendRequest";

    private readonly Action<GrainReference, IResponseCompletionSource, IInvokable, InvokeMethodOptions>? _send;
    private readonly DirectCalls? _direct;

    /// <param name="runtime">Orleans' runtime of grain references.</param>
    /// <param name="direct">A client's routes to silos. Null in a silo, which reaches the others directly anyway.</param>
    public CallSender(IGrainReferenceRuntime runtime, DirectCalls? direct)
    {
        var field = runtime.GetType().GetField(Field, BindingFlags.Instance | BindingFlags.NonPublic);
        _send = field?.GetValue(runtime) as Action<GrainReference, IResponseCompletionSource, IInvokable, InvokeMethodOptions>;
        if (_send is null)
            return;
        _direct = direct;
        field!.SetValue(runtime, new Action<GrainReference, IResponseCompletionSource, IInvokable, InvokeMethodOptions>(Send));
    }

    public bool IsInstalled => _send is not null;

    /// <summary>Records the silo on which a grain has run a call.</summary>
    public void Learn(GrainId grain, string silo) => _direct?.Learn(grain, silo);

    /// <summary>Hands a request to Orleans without running outgoing filters. Needs <see cref="IsInstalled"/>.</summary>
    public void SendByOrleans(GrainReference grain, IResponseCompletionSource callback, IInvokable request, InvokeMethodOptions options) =>
        _send!(grain, callback, request, options);

    private void Send(GrainReference grain, IResponseCompletionSource callback, IInvokable request, InvokeMethodOptions options)
    {
        if (SentCall.Of(request) is { } call)
        {
            callback = call.Observe(callback);
            if (_direct?.TrySend(grain, request, options) is { } sending)
            {
                _ = CompleteAsync(sending, grain, callback, request, options);
                return;
            }
        }

        SendByOrleans(grain, callback, request, options);
    }

    private async Task CompleteAsync(
        Task<Response?> sending, GrainReference grain, IResponseCompletionSource callback, IInvokable request, InvokeMethodOptions options)
    {
        try
        {
            if (await sending.ConfigureAwait(false) is { } response)
                callback.Complete(response);
            else
                SendByOrleans(grain, callback, request, options);
        }
#pragma warning disable CA1031 // Passed to the caller.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            callback.Complete(Response.FromException(failure));
        }
    }
}
