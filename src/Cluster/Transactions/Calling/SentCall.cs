using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Calling;

/// <summary>A grain call in a transaction. It keeps the response as it arrived, before any call filter has seen it.</summary>
internal sealed class SentCall(IInvokable request)
{
    private static readonly AsyncLocal<SentCall?> Ambient = new();

    private readonly IInvokable _request = request;

    /// <summary>The last response, or null if none has arrived.</summary>
    public Response? Response { get; private set; }

    public static SentCall Begin(IInvokable request) => Ambient.Value = new SentCall(request);

    /// <summary>Finds the call of a request that is about to be sent. Returns null if it is in no transaction.</summary>
    public static SentCall? Of(IInvokable request) => Ambient.Value is { } call && call._request == request ? call : null;

    /// <summary>Returns a callback that keeps the response and passes it on.</summary>
    public IResponseCompletionSource Observe(IResponseCompletionSource callback) => new Observer(this, callback);

    private sealed class Observer(SentCall call, IResponseCompletionSource callback) : IResponseCompletionSource
    {
        public void Complete(Response value) => callback.Complete(call.Response = value);

        public void Complete() => Complete(Response.Completed);
    }
}
