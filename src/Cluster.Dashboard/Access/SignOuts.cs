using Cluster.Dashboard.Live;
using Cluster.Registers;
using Cluster.Registers.Protocol;

namespace Cluster.Dashboard.Access;

/// <summary>
/// The sessions that have been signed out. Every dashboard that can decrypt a session's cookie must see the sign-out, so it is stored with
/// the same reach as the cookie's key. See decision 122.
/// </summary>
internal interface ISignOuts
{
    /// <summary>Records a sign-out durably. Returns false if it may not have been recorded.</summary>
    Task<bool> TryAddAsync(Guid session);

    /// <summary>Whether a session has been signed out. Null if that cannot be determined now.</summary>
    Task<bool?> ContainsAsync(Guid session);
}

/// <summary>Stores an empty file for each sign-out, next to the keys. It works while the cluster is down.</summary>
internal sealed class FileSignOuts(string keyFolder, TimeProvider time) : ISignOuts
{
    private const string Extension = ".signed-out";

    public Task<bool> TryAddAsync(Guid session)
    {
        using (var file = Disk.CreatePrivate(PathOf(session), FileMode.OpenOrCreate))
            Disk.Flush(file);

        Disk.FlushFolder(keyFolder);
        foreach (var file in Directory.GetFiles(keyFolder, $"*{Extension}"))
        {
            if (time.GetUtcNow() - File.GetLastWriteTimeUtc(file) > Sessions.SignOutRetention)
                Disk.Delete(file);
        }

        return Task.FromResult(true);
    }

    public Task<bool?> ContainsAsync(Guid session) => Task.FromResult<bool?>(File.Exists(PathOf(session)));

    private string PathOf(Guid session) => Path.Combine(keyFolder, $"{session:N}{Extension}");
}

/// <summary>Stores a register for each sign-out, for dashboards that share <see cref="AccessOptions.SessionKey"/> but no disk.</summary>
internal sealed class RegisterSignOuts(ClusterConnection cluster, TimeProvider time) : ISignOuts
{
    /// <summary>Pages must still load during an outage.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    public async Task<bool> TryAddAsync(Guid session)
    {
        try
        {
            await RegisterOf(session).WriteAsync(true, timeToLive: Sessions.SignOutRetention);
            return true;
        }
        catch (ClusterException)
        {
            return false;
        }
    }

    public async Task<bool?> ContainsAsync(Guid session)
    {
        using var timeout = new CancellationTokenSource(ReadTimeout, time);
        try
        {
            return (await RegisterOf(session).ReadAsync(cancellationToken: timeout.Token)).Exists;
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException)
        {
            return null;
        }
    }

    private Register<bool> RegisterOf(Guid session) => cluster.Client.Registers.GetReserved<bool>($"{ReservedNames.SignOuts}{session:N}");
}
