using Microsoft.Extensions.DependencyInjection;
using Veche.Server.Options;

namespace Veche.Server.Auth;

/// <summary>Puts the room together as the options want it.</summary>
internal sealed class AuthSetup
{
    private readonly SimpleTokenTable? _table;
    private readonly JwtTokens? _jwt;
    private readonly Passwords _passwords;

    /// <summary>To be made before the store is used.</summary>
    /// <exception cref="OptionException">The tokens cannot be as the options want them.</exception>
    public AuthSetup(MemberContext member)
    {
        ServerOptions options = member.Options;
        TokenSettings settings = TokenSettings.Parse(options.AuthToken);
        if (settings.Kind == TokenSettings.Jwt)
        {
            _jwt = new JwtTokens(member, JwtSettings.Parse(settings.Settings), options.TimeProvider);
        }
        else
        {
            _table = new SimpleTokenTable(options.AuthTokenTtl, options.TimeProvider);
            member.Store.AuthObserver = _table;
        }

        _passwords = new Passwords(options.BcryptCost);
    }

    /// <summary>The host has started, and its log reaches so far.</summary>
    public void Begin(Raft.LogPosition last) => _table?.Begin(last);

    public void Register(IServiceCollection services)
    {
        if (_table is not null)
        {
            services.AddSingleton(_table);
            services.AddSingleton<ITokens, SimpleTokens>();
        }
        else
        {
            services.AddSingleton<ITokens>(_jwt!);
        }

        services.AddSingleton(_passwords);
        services.AddSingleton<Authenticator>();
        services.AddSingleton<AuthGate>();
    }
}
