using System.CommandLine;

namespace Cluster.Cli.Locks;

/// <summary>The name of a lock or semaphore on the command line.</summary>
internal sealed class LockNameArgument : Argument<string>
{
    private const int MaxNameLength = 512;

    public LockNameArgument() : base("NAME")
    {
        Description = $"The name of the lock, 1 to {MaxNameLength} characters.";
        Validators.Add(result =>
        {
            if (result.Tokens is [var name] && name.Value.Length is 0 or > MaxNameLength)
                result.AddError($"NAME must be 1 to {MaxNameLength} characters long, but has {name.Value.Length}.");
        });
    }

    /// <summary>Creates the option that selects a semaphore, which may have the same name as a lock.</summary>
    public static Option<bool> SemaphoreOption() => new("--semaphore") { Description = "NAME is a semaphore, not a lock." };

    /// <summary>Sanitizes a name for the terminal.</summary>
    public static string Display(string name) => KeyText.Display(name, 80);
}
