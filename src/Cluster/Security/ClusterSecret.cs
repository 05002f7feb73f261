using Cluster.Client;
using Cluster.Shared;
using Cluster.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Security;

/// <summary>
/// The secret that admits a program to a local cluster: <c>Cluster:Secret</c>, or else the content of a file next to the SQLite database
/// that lists the silos. The first silo generates that file. See decision 122.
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

    /// <summary>Whether the cluster has a secret, or will have one when its first silo has started.</summary>
    public bool IsExpected => (_known ?? _file) is not null;

    public static void AddTo(IServiceCollection services, IConfiguration configuration, bool isSilo) => services.TryAddSingleton(provider =>
    {
        // A client that sets its clustering in code does not use the local cluster that AddCluster may have found.
        var clustering = provider.GetService<ClientClustering>();
        var file = clustering is { IsInCode: true } ? null : provider.GetService<SqliteMembership>()?.SecretPath;
        return new ClusterSecret((clustering?.SettingsInUse ?? configuration)[SecretFile.Key], file, isSilo);
    });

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

            return SecretFile.Read(_file) is { } secret ? Checked(secret, _file) : null;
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
