using System.Security.Cryptography;
using Cluster.LocalHosting.Processes;

namespace Cluster.LocalHosting.Servers;

/// <summary>PostgreSQL's programs found on this machine.</summary>
/// <param name="Folder">Where they are.</param>
/// <param name="Version">As they say themselves.</param>
/// <param name="Account">
/// The unprivileged user under whom they run when this process is root, which PostgreSQL refuses to run as; else null.
/// </param>
internal sealed record PostgresInstallation(string Folder, string Version, PostgresAccount? Account)
{
    public const string Superuser = "cluster";

    public string MajorVersion => Version.Split('.')[0];

    /// <summary>The major version that made the data in a folder, or null when there is none.</summary>
    public static string? VersionOf(string folder)
    {
        var file = Path.Combine(folder, "PG_VERSION");
        return File.Exists(file) ? File.ReadAllText(file).Trim() : null;
    }

    public ProcessSpec Command(string program, IReadOnlyList<string> arguments, string workingDirectory)
    {
        var path = Path.Combine(Folder, program);
        var environment = new Dictionary<string, string> { ["PATH"] = $"{Folder}:/usr/bin:/bin", ["LC_ALL"] = "C" };
        return Account is null
            ? new ProcessSpec(path, arguments, environment, workingDirectory)
            : new ProcessSpec(Account.Setpriv, [.. Account.Prefix, path, .. arguments], environment, workingDirectory);
    }

    /// <summary>The password of the data in a folder, which is made with initdb when it is not there.</summary>
    /// <exception cref="CannotStartException">The account cannot reach the folder, initdb failed, or the password is gone.</exception>
    public async Task<string> OpenAsync(string folder, ProcessLauncher launcher, CancellationToken cancellationToken)
    {
        var secret = folder + ".password";
        if (Account is not null)
        {
            var parent = Path.GetDirectoryName(folder)!;
            await RunAsync(new ProcessSpec(
                Account.Setpriv, [.. Account.Prefix, "/bin/sh", "-c", "cd \"$1\"", "sh", parent], ProcessEnvironment.Inherited(), "/"));
        }

        if (VersionOf(folder) is not null)
        {
            return File.Exists(secret)
                ? await File.ReadAllTextAsync(secret, cancellationToken)
                : throw new CannotStartException(
                    $"{secret}, the password file for the data in {folder}, is missing. Restore it, or delete the data to start over.");
        }

        // A folder appears under its final name only when it is complete, so that a start that was cut off is simply made again.
        var draft = folder + ".new";
        if (Directory.Exists(draft))
        {
            Directory.Delete(draft, recursive: true);
        }

        Directory.CreateDirectory(draft);
        var password = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
        await OwnerOnlyFile.WriteAsync(secret, password, cancellationToken);
        if (Account is not null)
        {
            await RunAsync(new ProcessSpec(
                MachineServers.FindExecutable("chown")!, [$"{Account.User}:{Account.Group}", draft, secret], ProcessEnvironment.Inherited(),
                "/"));
        }

        await RunAsync(Command(
            "initdb", ["-D", draft, "-U", Superuser, "--auth=scram-sha-256", $"--pwfile={secret}", "-E", "UTF8", "--no-locale"], "/"));
        Directory.Move(draft, folder);
        return password;

        async Task RunAsync(ProcessSpec program)
        {
            var (exitCode, output) = await launcher.CaptureAsync(program, cancellationToken);
            if (exitCode != 0)
            {
                var lines = output.Split('\n');
                var reason = lines.LastOrDefault(line => line.Contains("error", StringComparison.OrdinalIgnoreCase)) ?? lines[^1];
                throw new CannotStartException(
                    $"{this} cannot store its data in {folder}: {reason.Trim()}. Specify a folder that it can access with --data DIR.");
            }
        }
    }

    public override string ToString() => Account is null ? $"PostgreSQL {Version}" : $"PostgreSQL {Version} (as user {Account.Name})";
}

/// <summary>An unprivileged user of this machine.</summary>
/// <param name="Name">As the system calls it.</param>
/// <param name="User">Its number.</param>
/// <param name="Group">That of its group.</param>
/// <param name="Setpriv">The program by which one becomes it.</param>
internal sealed record PostgresAccount(string Name, string User, string Group, string Setpriv)
{
    /// <summary>What stands before a command so that it runs under the account; its process id stays the same.</summary>
    public IReadOnlyList<string> Prefix { get; } = [$"--reuid={User}", $"--regid={Group}", "--clear-groups", "--"];

    /// <summary>The account <c>postgres</c>, else <c>nobody</c>.</summary>
    /// <exception cref="CannotStartException">There is none, or no way to become it.</exception>
    public static PostgresAccount Find()
    {
        var accounts = File.ReadLines("/etc/passwd").Select(line => line.Split(':')).Where(fields => fields.Length > 3).ToList();
        return MachineServers.FindExecutable("setpriv") is { } setpriv
            && (accounts.Find(a => a[0] == "postgres") ?? accounts.Find(a => a[0] == "nobody")) is { } found
            ? new PostgresAccount(found[0], found[2], found[3], setpriv)
            : throw new CannotStartException(
                "PostgreSQL refuses to run as root. Switching users needs setpriv (from util-linux) and a user named postgres or nobody. "
                + "Start the cluster as a non-root user instead.");
    }
}
