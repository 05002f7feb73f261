using System.Reflection;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Running;

/// <summary>Detects Microsoft.Orleans.Transactions by reflection, because Cluster does not depend on it.</summary>
internal static class OrleansTransactions
{
    private static readonly Type? Context = Type.GetType("Orleans.Transactions.TransactionContext, Orleans.Transactions");
    private static readonly Func<object?>? CurrentInfo = Context?.GetMethod("GetTransactionInfo")?.CreateDelegate<Func<object?>>();

    /// <summary>Orleans' record of the transaction that the caller runs in, or null.</summary>
    public static object? Current
    {
        get => CurrentInfo?.Invoke();
        set
        {
            if (value != Current)
                Context!.GetMethod("SetTransactionInfo", BindingFlags.NonPublic | BindingFlags.Static)!.Invoke(null, [value]);
        }
    }

    /// <summary>Whether the caller runs in an Orleans transaction.</summary>
    public static bool IsActive => Current is not null;

    /// <summary>Whether the called method may run in an Orleans transaction.</summary>
    public static bool Includes(IInvokable request) =>
        request is IOutgoingGrainCallFilter && OptionOf(request) is not (null or "Suppress" or "NotAllowed");

    /// <summary>Whether the called method runs only in an Orleans transaction, which it creates or joins.</summary>
    public static bool NeedsTransaction(IInvokable request) => Includes(request) && OptionOf(request) != "Supported";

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
