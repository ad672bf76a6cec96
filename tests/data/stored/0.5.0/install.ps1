Remove-Item -Path 'HKLM:\Software\Acme' -Recurse
New-Item -Path 'HKLM:\Software\Acme'
