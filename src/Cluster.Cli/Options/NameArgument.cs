using System.CommandLine;
using Cluster.Registers;

namespace Cluster.Cli;

/// <summary>The name of a lock, semaphore or register on the command line.</summary>
internal sealed class NameArgument : Argument<string>
{
    private NameArgument(string noun, int maxLength) : base("NAME")
    {
        Description = $"The name of the {noun}, 1 to {maxLength} characters.";
        Validators.Add(result =>
        {
            if (result.Tokens is [var name] && (name.Value.Length == 0 || name.Value.Length > maxLength))
                result.AddError($"NAME must be 1 to {maxLength} characters long, but has {name.Value.Length}.");
        });
    }

    public static NameArgument OfLock() => new("lock", 512);

    public static NameArgument OfRegister() => new("register", ClusterRegisters.MaxNameLength);

    /// <summary>Creates the option that selects a semaphore, which may have the same name as a lock.</summary>
    public static Option<bool> SemaphoreOption() => new("--semaphore") { Description = "NAME is a semaphore, not a lock." };

    /// <summary>Sanitizes a name for the terminal.</summary>
    public static string Display(string name) => KeyText.Display(name, 80);
}
