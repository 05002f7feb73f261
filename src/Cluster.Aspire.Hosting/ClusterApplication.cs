using System.Globalization;
using Cluster.AspireHosting;
using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Logs;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Terminal;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Aspire.Hosting;

/// <summary>The entry point of an AppHost that is dedicated to a cluster and that <c>cluster up</c> can start.</summary>
public static class ClusterApplication
{
    /// <summary>
    /// Creates an Aspire builder that accepts the command-line options listed by <c>--help</c> and shows the resources on the console.
    /// <c>AddCluster</c> then selects its storage from those options. The process exits in this method on <c>--help</c> or an invalid
    /// option.
    /// </summary>
    public static IDistributedApplicationBuilder CreateBuilder(string[] args)
    {
        ArgumentNullException.ThrowIfNull(args);
        if (args.Any(argument => argument.Split('=')[0] is "--operation" or "--publisher"))
        {
            var publishing = DistributedApplication.CreateBuilder(args);
            publishing.Services.AddSingleton(new AppHostOptions());
            return publishing;
        }

        StandardOutput.Prepare();
        var arguments = ParseOrExit(args);
        arguments.ExportToPrograms();
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { AllowUnsecuredTransport = true });

        // Aspire's dashboard needs no certificate on loopback.
        builder.Configuration["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] ??= "true";
        builder.Configuration["ASPIRE_VERSION_CHECK_DISABLED"] ??= "true";
        builder.Configuration
            .AddInMemoryCollection(AppHostArguments.OfAnotherCluster(builder.Configuration))
            .AddInMemoryCollection(arguments.Configuration);
        var run = OpenOrExit(builder, arguments);
        builder.Services.AddSingleton(arguments.Options).AddSingleton<IHostLifetime, SilentLifetime>();

        // Aspire logs to logs/apphost.log, which keeps the console readable.
        builder.Services.AddLogging(logging => logging
            .AddProvider(new CallbackLoggerProvider(LogLevel.Information, (level, _, message, exception) =>
                run.Logs.Append(LogStore.AppHost, level >= LogLevel.Warning, exception is null ? message : $"{message}: {exception}")))
            .AddFilter<ConsoleLoggerProvider>(null, LogLevel.Error)
            .AddFilter<ConsoleLoggerProvider>("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None)
            .AddFilter<ConsoleLoggerProvider>("Aspire.Hosting.Dcp", LogLevel.None)); // The resource's state already shows these errors.
        return builder;
    }

    /// <summary>The options of a builder that <see cref="CreateBuilder"/> made; null in any other AppHost.</summary>
    internal static AppHostOptions? OptionsOf(IDistributedApplicationBuilder builder) => builder.Instance<AppHostOptions>();

    /// <summary>Ends the process, with the reason on standard error.</summary>
    internal static InvalidOperationException Exit(int code, string? reason)
    {
        if (reason is not null)
            Console.Error.WriteLine(reason);

        Environment.Exit(code);
        return new InvalidOperationException(reason);
    }

    private static AppHostArguments ParseOrExit(string[] args)
    {
        try
        {
            var arguments = AppHostArguments.Parse(args);
            if (!arguments.IsHelp)
                return arguments;

            Console.Out.Write(HelpText.Create());
            throw Exit(0, null);
        }
        catch (AppHostArgumentException e)
        {
            throw Exit(2, e.Message);
        }
    }

    private static LocalRun OpenOrExit(IDistributedApplicationBuilder builder, AppHostArguments arguments)
    {
        try
        {
            var run = LocalRun.Open(builder, arguments.Options.DataFolder);
            foreach (var (option, port) in arguments.Configuration.Where(given => given.Key is "port" or "sql-port"))
                Cluster.LocalHosting.Processes.PortAllocator.ThrowIfTaken(int.Parse(port!, CultureInfo.InvariantCulture), option);

            return run;
        }
        catch (CannotStartException e)
        {
            throw Exit(1, e.Message);
        }
    }
}
