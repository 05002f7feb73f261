using System.Globalization;
using System.Security.Cryptography;
using Cluster.LocalHosting.Processes;
using Cluster.Shared;

namespace Cluster.LocalHosting.Servers;

/// <summary>A PostgreSQL installation on this machine.</summary>
/// <param name="Folder">The folder of its executables.</param>
/// <param name="Version">The version that it reports.</param>
/// <param name="Account">The user to run as if this process is root, otherwise null. PostgreSQL refuses to run as root.</param>
internal sealed record PostgresInstallation(string Folder, string Version, PostgresAccount? Account)
{
    public const string Superuser = "cluster";

    public string MajorVersion => Version.Split('.')[0];

    /// <summary>Returns the major version that created a data directory, or null if there is no data.</summary>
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

    /// <summary>Creates the data directory with initdb if necessary, and returns its password.</summary>
    /// <exception cref="CannotStartException">The account cannot reach the folder, initdb failed, or the password is gone.</exception>
    public async Task<string> OpenAsync(string folder, ProcessLauncher launcher, CancellationToken cancellationToken)
    {
        var secret = folder + ".password";
        if (Account is not null)
        {
            var parent = Path.GetDirectoryName(folder)!;
            if (!OperatingSystem.IsWindows() && DataFolders.IsOwn(Directory.CreateDirectory(parent)))
                UnixAccess.LetPass(parent, uint.Parse(Account.Group, CultureInfo.InvariantCulture));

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

        // The folder gets its final name only when it is complete, so that an interrupted initialization is simply repeated.
        var draft = folder + ".new";
        Disk.DeleteFolder(draft);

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
        Disk.MoveFolder(draft, folder);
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
/// <param name="Name">The user name.</param>
/// <param name="User">The user ID.</param>
/// <param name="Group">The group ID.</param>
/// <param name="Setpriv">The path of setpriv, which switches to the user.</param>
internal sealed record PostgresAccount(string Name, string User, string Group, string Setpriv)
{
    /// <summary>The setpriv arguments that run a command as this user, under the same process ID.</summary>
    public IReadOnlyList<string> Prefix { get; } = [$"--reuid={User}", $"--regid={Group}", "--clear-groups", "--"];

    /// <summary>The account <c>postgres</c>, else <c>nobody</c>.</summary>
    /// <exception cref="CannotStartException">Neither account exists, or setpriv is missing.</exception>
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
