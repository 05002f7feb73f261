using System.CommandLine;
using Cluster.Cli.Json;

namespace Cluster.Cli.Certificates;

/// <summary><c>cluster certificates</c>: creates TLS certificates for a cluster without a certificate authority.</summary>
internal sealed class CertificatesCommand : CliCommand
{
    private const string SiloName = "silo";
    private const int DefaultDays = 90;

    private readonly Argument<string> _folder = new("FOLDER")
    {
        Description = "The output folder. If it already contains an issuer, that issuer signs the new certificates.",
    };

    private readonly Option<string[]> _names = new("--name")
    {
        Description = "The name of a certificate to create; can be repeated. 'silo' is for all silos; any other name is for a client. "
            + "Default: silo, client and dashboard.",
        HelpName = "NAME",
        DefaultValueFactory = _ => [SiloName, "client", "dashboard"],
    };

    private readonly IntegerOption _days = new(
        "--days", "N", min: 1, max: 3650, byDefault: DefaultDays, "How long the certificates are valid, 1 to 3650 days.");

    public CertificatesCommand()
        : base("certificates", "Creates an issuer and certificates for silos, clients and the dashboard, and prints the settings to use.")
    {
        Add(_folder);
        Add(_names);
        Add(_days);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster certificates tls", "cluster certificates tls --name billing --days 30"];

    public override Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var path = context.Terminal.FullPath(context.Arguments.GetRequiredValue(_folder));
        var names = context.Arguments.GetRequiredValue(_names).Distinct(StringComparer.OrdinalIgnoreCase).ToList();
        if (names.Find(name => Uri.CheckHostName(name) != UriHostNameType.Dns) is { } wrong)
            throw new CommandFailedException(ExitCode.Usage, $"--name {wrong} is not a DNS name. Use letters, digits, '-' and '.'.");

        if (names.Contains(CertificateFolder.IssuerName, StringComparer.OrdinalIgnoreCase))
        {
            throw new CommandFailedException(
                ExitCode.Usage, $"--name {CertificateFolder.IssuerName} is reserved for the issuer's own files. Choose another name.");
        }

        if (File.Exists(path))
            throw new CommandFailedException(ExitCode.Usage, $"FOLDER {path} is a file. Specify a folder.");

        var folder = new CertificateFolder(path, context.Terminal.Time);
        var validUntil = folder.Issue(names, TimeSpan.FromDays(context.Arguments.GetValue(_days)));
        var document = new CertificatesDocument(
            folder.IssuerFile, validUntil, [.. names.Select(name => new CertificateDocument(name, folder.FileOf(name)))]);
        if (context.Json)
            context.WriteDocument(document, CliJson.Documents.CertificatesDocument);
        else
            Explain(context, document);

        return Task.FromResult(ExitCode.Ok);
    }

    private static void Explain(CommandContext context, CertificatesDocument document)
    {
        foreach (var certificate in document.Certificates)
        {
            context.WriteLine($"{(certificate.Name == SiloName ? "For silos" : $"For the client '{certificate.Name}'")}, set:");
            context.WriteLine($"  Cluster__Tls__CertificateFile={certificate.File}");
            context.WriteLine($"  Cluster__Tls__TrustedIssuers={document.TrustedIssuers}");
        }

        context.WriteLine();
        context.WriteLine(
            $"The certificates are valid until {document.ValidUntil:yyyy-MM-dd}. Run the command again to renew them: "
            + $"running programs take the new ones without a restart.");
        context.WriteLine("Keep issuer.key where no silo and no client can read it: whoever has it can make certificates for silos.");
        context.WriteLine("To move a running cluster to TLS without an interruption, follow docs/operations/security.md.");
    }
}
