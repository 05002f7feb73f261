namespace Cluster.Silo;

/// <summary>
/// Options of one store: a folder, an S3 bucket or an Azure Blob container that all silos reach as <c>store://NAME/</c>. Bound from the
/// <c>Cluster:Stores:NAME</c> section. Give every silo the same stores.
/// </summary>
public sealed class ClusterStoreOptions
{
    /// <summary>Gets or sets the location: <c>s3://bucket/prefix</c>, <c>az://container/prefix</c> or a folder.</summary>
    public string? Url { get; set; }

    /// <summary>Gets or sets the server's address. The default is Amazon's for the region, or Azure's for the account.</summary>
    public string? Endpoint { get; set; }

    /// <summary>Gets or sets the S3 region. The default is <c>us-east-1</c>.</summary>
    public string Region { get; set; } = "us-east-1";

    /// <summary>Gets or sets the S3 access key ID, or the name of the Azure storage account.</summary>
    public string? AccessKey { get; set; }

    /// <summary>Gets or sets the S3 secret access key, or the key of the Azure storage account.</summary>
    public string? SecretKey { get; set; }

    /// <summary>
    /// Gets or sets the source of credentials: <c>keys</c> (the default), or <c>platform</c> to let the SDK look for an identity.
    /// </summary>
    public string Credentials { get; set; } = "keys";

    /// <summary>Gets or sets whether the silo refuses to write to the store.</summary>
    public bool ReadOnly { get; set; }
}
