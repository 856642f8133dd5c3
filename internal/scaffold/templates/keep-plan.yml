      - if: failure() && steps.deploy.outputs.plan-digest # keeps the assembly for an approval by digest
        uses: actions/upload-artifact@v6
        with: { name: "plan-${{ steps.deploy.outputs.plan-digest }}-${{ [[DeployedCommit]] }}", path: "${{ runner.temp }}/assembly.tar", overwrite: true, retention-days: 30 }
