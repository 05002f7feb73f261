using Cluster.Security;

namespace Cluster.Silo.Security;

/// <summary>Applies rules such as <c>files:main/sales/*</c> to everything that writes to a store on behalf of a client.</summary>
internal sealed class WriteRules(AccessRules? rules)
{
    private const string Key = "cluster.program";

    /// <summary>The program that made the current <see cref="GuardedCall"/>, or null if no rules apply to the caller.</summary>
    public static string? Caller
    {
        get => RequestContext.Get(Key) as string;
        set
        {
            if (value is null)
                RequestContext.Remove(Key);
            else
                RequestContext.Set(Key, value);
        }
    }

    /// <summary>Checks that a program may write outside the stores, which no <c>files</c> rule allows.</summary>
    /// <exception cref="AccessDeniedException">It is not a developer.</exception>
    public void CheckLocal(string? program) => CheckCall(program, new("write to a silo's disk", [GuardedCall.Developer]));

    /// <summary>Checks that a program could itself do what the silo is about to do for it.</summary>
    /// <exception cref="AccessDeniedException">No rule allows it.</exception>
    public void CheckCall(string? program, GuardedCall call)
    {
        if (program is not null && rules?.Refuse(program, call, null) is { } refusal)
            throw new AccessDeniedException(refusal);
    }

    /// <summary>Checks that a program may write or delete a file. A key that ends with a slash means everything in that folder.</summary>
    /// <exception cref="AccessDeniedException">No rule allows it.</exception>
    public void Check(string? program, string store, string key) => Check(program, GuardedCall.WriteFile, $"{store}/{key}");

    /// <summary>The rule that allows writing a file also allows downloading it.</summary>
    /// <exception cref="AccessDeniedException">No rule allows it.</exception>
    public void CheckDownload(string? program, string store, string key) => Check(program, GuardedCall.ReadFile, $"{store}/{key}");

    /// <summary>Checks that a program may change every register whose name starts with a prefix.</summary>
    /// <exception cref="AccessDeniedException">No rule allows it.</exception>
    public void CheckRegisters(string? program, string prefix) =>
        Check(program, new GuardedCall("change the registers", [GuardedCall.Developer], "registers"), prefix + "*");

    private void Check(string? program, GuardedCall call, string name)
    {
        if (program is not null && rules?.Refuse(program, call, name.EndsWith('/') ? name + "*" : name) is { } refusal)
            throw new AccessDeniedException(refusal);
    }
}
