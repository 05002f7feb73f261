using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Running;

/// <summary>
/// Wraps the response to a transactional call with the call's enlistments. It hides an exception until it is unwrapped, because Orleans
/// would throw it before the filter could read the enlistments.
/// </summary>
[GenerateSerializer, Alias("Cluster.Transactions.EnlistedResponse")]
internal sealed class EnlistedResponse : Response
{
    [Id(0)]
    private Response _inner = Completed;

    [Id(1)]
    private Enlistments? _enlistments;

    [Id(2)]
    private bool _showsException;

    /// <param name="inner">The method's response.</param>
    /// <param name="enlistments">The call's enlistments.</param>
    /// <param name="silo">The name of this silo.</param>
    /// <param name="showsException">True inside another response that hides the exception.</param>
    public static EnlistedResponse Wrap(Response inner, Enlistments enlistments, string silo, bool showsException = false) =>
        new() { _inner = inner, _enlistments = enlistments, Silo = silo, _showsException = showsException };

    /// <summary>The silo that ran the call.</summary>
    [Id(3)]
    public string Silo { get; private set; } = "";

    public Response Inner => _inner;

    /// <summary>Returns the enlistments only once, because a retryable call passes the same response through the filters again.</summary>
    public Enlistments? TakeEnlistments() => Interlocked.Exchange(ref _enlistments, null);

    public override object? Result
    {
        get => _inner.Result;
        set => _inner.Result = value;
    }

    public override Exception? Exception
    {
        get => _showsException ? _inner.Exception : null;
        set => _inner.Exception = value;
    }

    public override T GetResult<T>() => _inner.GetResult<T>()!;

    public override void Dispose() => _inner.Dispose();
}
