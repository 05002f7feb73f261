using System.Net;
using Cluster.Client;
using Cluster.Shared;
using Cluster.Storage;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Connections.Security;

namespace Cluster.Security;

/// <summary>
/// The secret that admits a program to a local cluster: <c>Cluster:Secret</c>, or else the content of a file next to the SQLite database
/// that lists the silos, or else that of a file in the account's home folder. See decision 122.
/// </summary>
internal sealed class ClusterSecret
{
    private readonly string? _file;
    private readonly bool _isSilo;
    private string? _known;

    private ClusterSecret(string? setting, string? file, bool isSilo)
    {
        _isSilo = isSilo;
        if (string.IsNullOrEmpty(setting))
            _file = file;
        else if (!SecretFile.IsOff(setting))
            _known = Checked(setting, SecretFile.Key);
    }

    /// <summary>The secret of programs that share no other file. The first one that needs it generates it.</summary>
    public static string AccountFile { get; } = Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify), ".cluster-secret");

    /// <summary>Whether the cluster has a secret, or will have one when its first silo has started.</summary>
    public bool IsExpected => (_known ?? _file) is not null;

    public bool IsOfAccount => _file == AccountFile;

    /// <param name="services">The host's services.</param>
    /// <param name="configuration">The host's configuration.</param>
    /// <param name="isLocalSilo">Whether the silo listens only on loopback. Null for a client.</param>
    public static void AddTo(IServiceCollection services, IConfiguration configuration, Func<IServiceProvider, bool>? isLocalSilo) =>
        services.TryAddSingleton(provider =>
        {
            // A client that sets its clustering in code does not use the local cluster that AddCluster may have found.
            var clustering = provider.GetService<ClientClustering>();
            var file = clustering is { IsInCode: true } ? null : provider.GetService<SqliteMembership>()?.SecretPath;
            file ??= isLocalSilo?.Invoke(provider) == false ? null : AccountFile;
            return new ClusterSecret((clustering?.SettingsInUse ?? configuration)[SecretFile.Key], file, isSilo: isLocalSilo is not null);
        });

    /// <summary>Like <see cref="Find"/>, but the account's secret applies only to plaintext on loopback.</summary>
    public string? FindFor(ConnectionContext connection)
    {
        // A silo must not go by the caller's address, which can be any address of this machine.
        var isLocal = _isSilo || (connection.RemoteEndPoint is IPEndPoint silo && IPAddress.IsLoopback(silo.Address));
        var isInMemory = connection.GetType().Assembly.GetName().Name == "Orleans.TestingHost";
        var isProtected = isInMemory || connection.Features.Get<ITlsConnectionFeature>() is not null;
        var isLocalPlaintext = isLocal && !isProtected;
        return isLocalPlaintext || !IsOfAccount ? Find() : null;
    }

    /// <summary>Returns the secret, or null if there is none. A client rereads the file, because the silos may start later.</summary>
    /// <exception cref="ClusterException">The file cannot be read or written.</exception>
    public string? Find()
    {
        if (_known is not null || _file is null)
            return _known;

        try
        {
            if (_isSilo)
                return _known = Checked(SecretFile.ReadOrCreate(_file), _file);

            var secret = IsOfAccount ? SecretFile.ReadOrCreate(_file) : SecretFile.Read(_file);
            return secret is null ? null : Checked(secret, _file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterException(
                $"The cluster's secret is not accessible: {e.Message} Use the account that owns {_file}, or set {SecretFile.Key}.", e);
        }
    }

    private static string Checked(string secret, string source) => secret.Length >= SecretFile.SecretLength
        ? secret
        : throw new ClusterException($"{source} needs at least {SecretFile.SecretLength} random characters. Try 'openssl rand -hex 16'.");
}
