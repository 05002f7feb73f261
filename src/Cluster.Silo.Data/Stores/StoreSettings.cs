namespace Cluster.Silo.Stores;

/// <summary>The validated options of a store, with the parts of its URL.</summary>
internal sealed class StoreSettings
{
    public const string Section = "Cluster:Stores";

    /// <exception cref="ClusterException">An option is missing or invalid.</exception>
    public StoreSettings(string name, ClusterStoreOptions options)
    {
        (Name, Options) = (name.ToLowerInvariant(), options);
        Require(name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'), " needs a name of letters, digits, '-' and '_'.");
        Require(!string.IsNullOrWhiteSpace(options.Url), ":Url is missing. Give a folder, s3://bucket/prefix or az://container/prefix.");
        if (!options.Url!.Contains("://", StringComparison.Ordinal))
        {
            Require(
                string.IsNullOrEmpty(options.Endpoint) && string.IsNullOrEmpty(options.AccessKey),
                ":Url is a folder, but the store has an Endpoint or keys. Begin the URL with s3:// or az://.");
            return;
        }

        (Scheme, Bucket, var prefix) = StoreKeys.Split(options.Url.TrimEnd('/') + "/");
        Prefix = prefix;
        Require(
            Scheme is "s3" or "az" && Bucket.Length > 0 && StoreKeys.Problem(prefix, isPrefix: true) is null,
            ":Url must be a folder, s3://bucket/prefix or az://container/prefix. A server's address belongs in Endpoint.");
        if (!string.IsNullOrEmpty(options.Endpoint))
        {
            Require(
                Uri.TryCreate(options.Endpoint, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "http" or "https",
                ":Endpoint must begin with http:// or https://.");
            Endpoint = endpoint;
        }

        UsesPlatform = "platform".Equals(options.Credentials, StringComparison.OrdinalIgnoreCase);
        Require(
            UsesPlatform || "keys".Equals(options.Credentials, StringComparison.OrdinalIgnoreCase),
            ":Credentials must be keys or platform.");
        Require(
            UsesPlatform || (!string.IsNullOrEmpty(options.AccessKey) && !string.IsNullOrEmpty(options.SecretKey)),
            " needs AccessKey and SecretKey. To use the machine's identity instead, set Credentials to platform.");
    }

    public string Name { get; }

    public ClusterStoreOptions Options { get; }

    /// <summary>Null for a folder.</summary>
    public string? Scheme { get; }

    public string Bucket { get; } = "";

    /// <summary>Empty, or ends with a slash.</summary>
    public string Prefix { get; } = "";

    public Uri? Endpoint { get; }

    public bool UsesPlatform { get; }

    /// <summary>Throws unless a condition holds. The message is the store's section name followed by the problem.</summary>
    public void Require(bool condition, string problem)
    {
        if (!condition)
            throw new ClusterException($"{Section}:{Name}{problem}");
    }
}
