using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Running;

/// <summary>Detects Microsoft.Orleans.Transactions by reflection, because Cluster does not depend on it.</summary>
internal static class OrleansTransactions
{
    private static readonly Func<object?>? CurrentInfo = Type.GetType("Orleans.Transactions.TransactionContext, Orleans.Transactions")
        ?.GetMethod("GetTransactionInfo")?.CreateDelegate<Func<object?>>();

    /// <summary>Whether the caller runs in an Orleans transaction.</summary>
    public static bool IsActive => CurrentInfo?.Invoke() is not null;

    /// <summary>Whether the called method may run in an Orleans transaction.</summary>
    public static bool Includes(IInvokable request) =>
        request is IOutgoingGrainCallFilter && OptionOf(request) is not (null or "Suppress" or "NotAllowed");

    public static bool MustJoin(IInvokable request) => OptionOf(request) == "Join" && !IsActive;

    public static bool IsOwn(Exception failure) => failure.GetType().Namespace == "Orleans.Transactions";

    /// <summary>
    /// Unwraps the response of a <c>[Transaction]</c> method as Orleans would. Orleans does not recognize it inside an
    /// <see cref="EnlistedResponse"/>, so its transaction would miss the callee's writes, and an exception would be lost.
    /// </summary>
    public static Response Unwrap(IInvokable request, Response response)
    {
        if (request is not IOutgoingGrainCallFilter || response.GetType().FullName != "Orleans.TransactionResponse")
            return response;
        var isJoined = OptionOf(request) is not ("Create" or "Suppress");
        if (isJoined && Read(response, "TransactionInfo") is { } callee && CurrentInfo!() is { } caller)
            caller.GetType().GetMethod("Join")!.Invoke(caller, [callee]);
        return (Response)Read(response, "InnerResponse")!;
    }

    private static string? OptionOf(IInvokable request) => Read(request, "TransactionOption")?.ToString();

    private static object? Read(object from, string property) => from.GetType().GetProperty(property)?.GetValue(from);
}
