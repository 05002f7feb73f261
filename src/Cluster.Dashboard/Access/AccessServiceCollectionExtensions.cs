using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Access;

internal static class AccessServiceCollectionExtensions
{
    /// <summary>Requires an authenticated viewer for every endpoint that does not opt out.</summary>
    public static IServiceCollection AddAccess(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddOptions<AccessOptions>().BindConfiguration(AccessOptions.Section).ValidateOnStart();
        services.AddSingleton<IValidateOptions<AccessOptions>, AccessOptionsValidator>();
        services.AddSingleton<AccessUsers>();
        services.AddScoped(UserView.OfPage);
        services.AddExceptionHandler<AccessDeniedHandler>();
        services.AddCascadingAuthenticationState();

        var authentication = services.AddAuthentication(AccessScheme.Name)
            .AddScheme<AuthenticationSchemeOptions, AccessHandler>(AccessScheme.Name, null)
            .AddCookie(AccessScheme.Cookie, cookie =>
            {
                // A browser sends a cookie to every port of its host, so two local clusters would sign each other out.
                cookie.Cookie.Name = configuration[SecretFile.Key] is { Length: >= SecretFile.SecretLength } own
                    ? $"cluster-session-{AccessUsers.Digest(own)[..8]}"
                    : "cluster-session";
                cookie.Cookie.SameSite = SameSiteMode.Strict;
                cookie.Cookie.HttpOnly = true;
                cookie.ExpireTimeSpan = Sessions.Lifetime;
                cookie.SlidingExpiration = false;
                cookie.Events.OnSigningIn = signIn =>
                {
                    // A browser that comes from the provider's site or Aspire's would not send a strict cookie with the next page.
                    if (AccessUsers.IsOfProvider(signIn.Principal!) || signIn.Request.Path == Urls.SignInLink)
                        signIn.CookieOptions.SameSite = SameSiteMode.Lax;

                    return Sessions.BeginAsync(signIn.Properties, signIn.HttpContext.RequestServices.GetRequiredService<ISignOuts>());
                };
            });
        if (configuration.GetSection(OidcOptions.Section).Get<OidcOptions>() is { } oidc)
            authentication.AddOidc(oidc);

        var mayOperate = new AuthorizationPolicyBuilder(AccessScheme.Name).RequireRole(AccessRoles.Viewer).Build();
        services.AddAuthorizationBuilder().AddPolicy(AccessScheme.Policy, mayOperate).SetFallbackPolicy(mayOperate);

        var keys = services.AddDataProtection().SetApplicationName("Cluster.Dashboard");
        if (configuration[$"{AccessOptions.Section}:{nameof(AccessOptions.SessionKey)}"] is { } secret)
        {
            keys.DisableAutomaticKeyGeneration().AddKeyManagementOptions(options => options.XmlRepository = new SessionKeyRing(secret));
            return services.AddSingleton<ISignOuts, RegisterSignOuts>();
        }

        DirectoryInfo keyFolder;
        if (configuration["CLUSTER_DATA"] is { Length: > 0 } folder)
        {
            // Keys are stored with the cluster's data, so that open pages and sign-ins survive a dashboard restart.
            keyFolder = Directory.CreateDirectory(Path.Combine(folder, "dashboard"));
            keys.PersistKeysToFileSystem(keyFolder);
        }
        else
        {
            // Without a home folder, ASP.NET Core keeps its keys in memory.
            keyFolder = FileSystemXmlRepository.DefaultKeyStorageDirectory ?? Directory.CreateTempSubdirectory("cluster-sign-outs-");
        }

        return services.AddSingleton<ISignOuts>(
            provider => new FileSignOuts(keyFolder.FullName, provider.GetRequiredService<TimeProvider>()));
    }
}
