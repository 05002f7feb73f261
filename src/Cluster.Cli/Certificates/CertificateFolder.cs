using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Shared;

namespace Cluster.Cli.Certificates;

/// <summary>A folder with an issuer and its certificates, for trials, tests, and clusters without a certificate authority.</summary>
internal sealed class CertificateFolder(string path, TimeProvider time)
{
    /// <summary>The file name reserved for the issuer.</summary>
    public const string IssuerName = "issuer";

    private const int IssuerYears = 10;

    /// <summary>Certificates are backdated to allow for clock skew.</summary>
    private static readonly TimeSpan Leeway = TimeSpan.FromMinutes(5);

    public string IssuerFile => Path.Combine(path, IssuerName + ".pem");

    private string IssuerKeyFile => Path.Combine(path, IssuerName + ".key");

    public string FileOf(string name) => Path.Combine(path, name + ".pem");

    /// <summary>Writes or replaces NAME.pem, a certificate with its key, for each name. Creates the issuer if needed.</summary>
    /// <returns>The certificates' expiry time.</returns>
    public DateTimeOffset Issue(IEnumerable<string> names, TimeSpan validity)
    {
        Directory.CreateDirectory(path);
        var now = time.GetUtcNow();
        using var issuer = OpenIssuer(now);
        var end = new DateTimeOffset(issuer.NotAfter.ToUniversalTime());
        if (end <= now)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"The issuer in {IssuerFile} expired on {end:yyyy-MM-dd}. "
                + "Create a new one in another folder; docs/operations/security.md describes how to change a cluster's issuer.");
        }

        end = now + validity < end ? now + validity : end;
        foreach (var name in names)
            Write(FileOf(name), CertificateIssuer.Issue(issuer, name, now - Leeway, end), isSecret: true);

        return end;
    }

    private X509Certificate2 OpenIssuer(DateTimeOffset now)
    {
        if (File.Exists(IssuerFile) != File.Exists(IssuerKeyFile))
        {
            var (there, missing) = File.Exists(IssuerFile) ? (IssuerFile, IssuerKeyFile) : (IssuerKeyFile, IssuerFile);
            throw new CommandFailedException(
                ExitCode.Failed, $"{there} exists, but {missing} is missing. Restore it, or choose another folder for a new issuer.");
        }

        if (!File.Exists(IssuerFile))
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

            // A unique name distinguishes the old issuer from the new one in messages, and while a cluster trusts both.
            var name = $"Cluster issuer {Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4))}";
            using var issuer = CertificateIssuer.Create(name, key, now - Leeway, now.AddYears(IssuerYears));
            ClaimIssuer();
            Write(IssuerKeyFile, key.ExportPkcs8PrivateKeyPem() + "\n", isSecret: true);
            Write(IssuerFile, issuer.ExportCertificatePem() + "\n", isSecret: false);
        }

        try
        {
            return X509Certificate2.CreateFromPemFile(IssuerFile, IssuerKeyFile);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new CommandFailedException(ExitCode.Failed, $"Cannot load {IssuerFile} with the key {IssuerKeyFile}: {e.Message}", e);
        }
    }

    /// <summary>Two commands that both found no issuer would each sign with their own, and only one issuer would remain.</summary>
    private void ClaimIssuer()
    {
        try
        {
            File.Open(IssuerKeyFile, FileMode.CreateNew).Dispose();
        }
        catch (IOException e) when (File.Exists(IssuerKeyFile))
        {
            throw new CommandFailedException(
                ExitCode.Failed, $"Another process is creating the issuer in {path}. Try again when it has finished.", e);
        }
    }

    /// <summary>Replaces the file atomically, so that a concurrent reader sees either the old certificate or the new one.</summary>
    private static void Write(string file, string text, bool isSecret)
    {
        var written = $"{file}.{Environment.ProcessId}.new";
        Disk.Delete(written);
        using (var writer = new StreamWriter(isSecret ? Disk.CreatePrivate(written) : File.Create(written)))
            writer.Write(text);

        Disk.Replace(written, file);
    }
}
